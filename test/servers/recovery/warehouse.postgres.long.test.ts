import { SERVER_KINDS } from '../../shared/stage/stage.js';
import { testLatecomers } from './latecomers.js';
import { testWarehouse } from './warehouse.js';

const ORDERS = ['ann bob cid', 'ann cid bob', 'bob ann cid', 'bob cid ann', 'cid ann bob', 'cid bob ann'];

for (const kind of SERVER_KINDS) {
  testWarehouse(kind, ORDERS);
  testLatecomers(kind);
}
