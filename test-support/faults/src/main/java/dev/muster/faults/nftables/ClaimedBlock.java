package dev.muster.faults.nftables;

import dev.muster.faults.machine.LoopbackClaim;
import java.io.IOException;
import java.util.Optional;

/** An address block together with its machine-wide claim. No other network uses these addresses until it is closed. */
record ClaimedBlock(AddressBlock block, LoopbackClaim claim) implements AutoCloseable {
    private static final int MAX_TRIES = 1024;

    /**
     * Claims the first free block, starting at the one that belongs to the process id.
     *
     * @throws IOException if none of the blocks tried is free
     */
    static ClaimedBlock claimFirstFree(long pid) throws IOException {
        AddressBlock block = AddressBlock.forProcess(pid);
        for (int tries = 0; tries < MAX_TRIES; tries++) {
            Optional<LoopbackClaim> claim = LoopbackClaim.tryAcquire(block.address(1));
            if (claim.isPresent()) {
                return new ClaimedBlock(block, claim.get());
            }
            block = block.next();
        }
        throw new IOException("No free block of loopback addresses starting at " + AddressBlock.forProcess(pid)
                + "; tried " + MAX_TRIES + " blocks");
    }

    @Override
    public void close() {
        claim.close();
    }
}
