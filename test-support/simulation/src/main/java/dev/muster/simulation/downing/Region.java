package dev.muster.simulation.downing;

import dev.muster.membership.downing.Phase;
import dev.muster.simulation.downing.Frame.Notice;
import java.util.Arrays;
import java.util.function.ObjIntConsumer;

/**
 * One run's part in sharding: it hosts what it is told to, and while it is the oldest member it tells others. A shard goes to
 * somebody else only once its host has stopped it, or was removed and nobody says that it may still act.
 */
final class Region {
    private final Shards shards;
    private final int self;
    private final ObjIntConsumer<Notice> post;
    private final long[] seenEpochs;
    private long hosted;

    /** Sends with {@code post}. */
    Region(Shards shards, int self, ObjIntConsumer<Notice> post) {
        this.shards = shards;
        this.self = self;
        this.post = post;
        this.seenEpochs = new long[shards.count()];
        Arrays.fill(seenEpochs, -1);
    }

    /** The shards whose entities live here. */
    long hosted() {
        return hosted;
    }

    // ---- as a host

    void host(Notice.Host order) {
        if (order.epoch() > seenEpochs[order.shard()]) {
            seenEpochs[order.shard()] = order.epoch();
            hosted |= Bits.of(order.shard());
            shards.hosts(self, hosted);
        }
    }

    void handOff(int from, Notice.HandOff order) {
        if (order.epoch() >= seenEpochs[order.shard()]) {
            seenEpochs[order.shard()] = order.epoch();
            hosted &= ~Bits.of(order.shard());
            shards.hosts(self, hosted);
            post.accept(new Notice.Stopped(order.shard(), order.epoch()), from);
        }
    }

    /** Its process has ended. */
    void end() {
        shards.hosts(self, 0);
    }

    // ---- as the coordinator

    /** Whether this run is the oldest that counts, as far as it sees. */
    boolean isCoordinator(Gossip seen) {
        long candidates = seen.in(Phase.UP, Phase.LEAVING);
        for (long rest = candidates; rest != 0; rest &= rest - 1) {
            if (seen.age(Long.numberOfTrailingZeros(rest)) < seen.age(self)) {
                return false;
            }
        }
        return Bits.has(candidates, self);
    }

    /** Gives shards away that have no host, and takes them from who leaves. Others may have ended or not. */
    void coordinate(Gossip seen, boolean haveOthersEnded) {
        for (int shard = 0; shard < shards.count(); shard++) {
            shards.recall(shard, seen.members());
            int home = shards.home(shard);
            boolean isHomeless = home == Shards.NOBODY || (!seen.isMember(home) && haveOthersEnded);
            if (isHomeless) {
                assign(seen, shard);
            } else if (Bits.has(seen.in(Phase.LEAVING, Phase.EXITING), home)) {
                post.accept(new Notice.HandOff(shard, shards.epoch(shard)), home);
            } else if (seen.isMember(home)) {
                post.accept(new Notice.Host(shard, shards.epoch(shard)), home);
            }
        }
    }

    void stopped(int from, Notice.Stopped notice, Gossip seen) {
        boolean isNews = shards.home(notice.shard()) == from && shards.epoch(notice.shard()) == notice.epoch();
        if (isNews && isCoordinator(seen)) {
            assign(seen, notice.shard());
        }
    }

    /** Each shard has its own favourite among those who are up and reached. */
    private void assign(Gossip seen, int shard) {
        long hosts = seen.in(Phase.UP) & ~seen.unreachableFromAny(seen.members());
        int skipped = Long.bitCount(hosts) == 0 ? 0 : shard % Long.bitCount(hosts);
        for (int each = 0; each < skipped; each++) {
            hosts &= hosts - 1;
        }
        if (hosts != 0) {
            int home = Long.numberOfTrailingZeros(hosts);
            shards.move(shard, home);
            post.accept(new Notice.Host(shard, shards.epoch(shard)), home);
        }
    }
}
