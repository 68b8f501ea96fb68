/**
 * Exchanges that can also send commits and all rows, as a server must. Pages have only updates to
 * send, so they use exchange.ts and link-exchanges.ts without that code.
 */
import { Exchange as PlainExchange, type ExchangeConfig } from './exchange.js';
import { LinkExchanges as PlainLinkExchanges, type LinkExchangesConfig } from './link-exchanges.js';
import { CommitSender } from './commit-sender.js';

export class Exchange extends PlainExchange {
  constructor(config: ExchangeConfig) {
    super(config, CommitSender);
  }
}

export class LinkExchanges extends PlainLinkExchanges {
  constructor(config: LinkExchangesConfig) {
    super(config, CommitSender);
  }
}
