apiVersion: v2
name: oxbow
description: The server that Oxbow replicas sync to, on its own disks or on PostgreSQL
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.25.0-0"
