package dev.muster.faults.nftables;

import dev.muster.faults.machine.LoopbackClaim;
import java.io.IOException;
import java.util.Optional;

/** A block of addresses, and the claim to it: no other network of this machine has addresses of it until it is closed. */
record ClaimedBlock(AddressBlock block, LoopbackClaim claim) implements AutoCloseable {
    private static final int MAX_TRIES = 1024;

    /**
     * The first that is free, from where a process of this number begins.
     *
     * @throws IOException if none of those tried is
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
