import { testLatecomers } from './latecomers.js';
import { testWarehouse } from './warehouse.js';

testWarehouse('a single server', ['ann cid bob']);
testLatecomers('a single server');
