"""Reads manifests as YAML, checks them, and prints them as JSON.

The models of the Kubernetes client are generated from the OpenAPI schema, so they know all fields,
their types, and which are required. The client itself is not used.
"""
import json
import sys

import yaml
from kubernetes.client import models

SCALARS = {'str': str, 'int': int, 'bool': bool, 'object': (str, int)}


def faults(value, kind, path):
    if kind.startswith('list[') and isinstance(value, list):
        for at, item in enumerate(value):
            yield from faults(item, kind[5:-1], f'{path}[{at}]')
    elif kind.startswith('dict(') and isinstance(value, dict):
        for key, item in value.items():
            yield from faults(item, kind[10:-1], f'{path}.{key}')
    elif hasattr(models, kind) and isinstance(value, dict):
        model = getattr(models, kind)
        names = {field: name for name, field in model.attribute_map.items()}
        for field, item in value.items():
            if field in names:
                yield from faults(item, model.openapi_types[names[field]], f'{path}.{field}')
            else:
                yield f'{path}.{field} is unknown'
        try:
            model(**{names[field]: item for field, item in value.items() if field in names})
        except ValueError as missing:
            yield f'{path}: {missing}'
    elif not isinstance(value, SCALARS.get(kind, ())):
        yield f'{path} is no {kind}'


manifests = [manifest for manifest in yaml.safe_load_all(sys.stdin) if manifest is not None]
# A ServiceMonitor is a custom resource, whose schema comes with the Prometheus operator.
found = [
    fault for manifest in manifests if manifest['kind'] != 'ServiceMonitor'
    for fault in faults(manifest, manifest['apiVersion'].split('/')[-1].upper() + manifest['kind'], manifest['kind'])
]
if found:
    sys.exit('\n'.join(found))
json.dump(manifests, sys.stdout)
