import { OxbowError, type FinalOutcome, type Receipt } from '@oxbow/sdk';

/** Like `until('decided')`, but also for the SDK of 0.11, which lacks that stage. */
export async function decided(receipt: Receipt): Promise<FinalOutcome> {
  try {
    return await receipt.until('committed');
  } catch (error) {
    if (error instanceof OxbowError && error.outcome !== undefined) return error.outcome;
    throw error;
  }
}
