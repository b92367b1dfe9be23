package dev.muster.runtime.join;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.ContactSourceReader;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordChallenge;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.Witness;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.bridge.startup.UpgradeLock;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.slf4j.Logger;

/**
 * Enforces the full stop between <i>old</i> nodes, which run bd94942b2 or an earlier release, and current ones.
 *
 * <p>Nodes that reach each other are refused by the {@link JoinHandshake}. A store is protected in two steps: this class
 * verifies that no old cluster runs on it, and the node then sets the {@link UpgradeLock}. An old cluster shows that it
 * runs by answering a {@link RecordChallenge}, which needs no connection between the nodes. Until the lock is set, a
 * cluster record must be written only in the form that old nodes read. The methods block. Not thread safe.
 */
final class UpgradeGuard {
    private static final Logger LOG = OneLineLogger.of(UpgradeGuard.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration STORE_TIMEOUT = RecordChallenge.MIN_WAIT.multipliedBy(4);

    /** Old nodes from this version of {@link Hello} on ignore a seed with another cluster name, instead of failing. */
    private static final int FIRST_VERSION_WITH_STRANGERS = 2;

    private final NodeId self;
    private final String clusterName;
    private final UpgradeLock lock;
    private final JoinHandshake handshake;
    private final Function<String, Witness> openWitness;

    /** @param openWitness opens the record of the cluster with a given name */
    UpgradeGuard(
            NodeId self,
            String clusterName,
            UpgradeLock lock,
            JoinHandshake handshake,
            Function<String, Witness> openWitness) {
        this.self = self;
        this.clusterName = clusterName;
        this.lock = lock;
        this.handshake = handshake;
        this.openWitness = openWitness;
    }

    static String describeOldNode(String subject) {
        return subject + " runs the release bd94942b2 of Muster or an earlier one, and the upgrade to this release is a"
                + " full stop; stop all old nodes, also those of other clusters on the same store, and then start the"
                + " new ones";
    }

    static void requireNoOldNode(JoinHandshake handshake) {
        handshake.findOldNode().ifPresent(node -> {
            throw new StartFailure(describeOldNode("the node " + node));
        });
    }

    /** Returns a response at which an old node stops. The value that it then prints as differing carries the reason. */
    static Hello.Response toRefusal(Hello.Response local, int oldVersion) {
        String reason = "(unknown, because the seed runs a newer Muster and refuses this version; upgrade this node)";
        return new Hello.Response(
                oldVersion < FIRST_VERSION_WITH_STRANGERS ? reason : local.clusterName(),
                local.protocolSummary(),
                local.shards(),
                local.journalIdentity(),
                local.version(),
                local.markerStatus(),
                new DowningSettingValues(new TreeMap<>(Map.of("muster.downing.strategy", reason))),
                System.currentTimeMillis(),
                true);
    }

    static void logRefusal(Address node) {
        LOG.warn(
                "Refusing the node [{}], because it runs the release bd94942b2 of Muster or an earlier one. The upgrade"
                        + " from there is a full stop, so start that node with this release.",
                node.getHost().orElse("") + ":" + node.getPort().orElse(0));
    }

    /** Fails the start if an old cluster runs on the store. */
    void requireFullStop(ContactSource source) {
        try {
            Optional<UpgradeLock.OldStore> store = lock.findOldStore(clusterName);
            if (store.isEmpty()) {
                return;
            }
            for (String name : store.get().clusterNames()) {
                Optional<ClusterRecord> record = awaitEndOfCluster(name);
                if (record.isEmpty()) {
                    return;
                }
                boolean showsStop = record.get().revision() > 0
                        && record.get().voters().isEmpty()
                        && !store.get().isRecordUnused();
                if (name.equals(clusterName) && !showsStop) {
                    askForVersions(record.get(), source);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartFailure("the start was interrupted while the node checked for old nodes", e);
        }
    }

    /**
     * Challenges a cluster until its record has no voters. A cluster that does not answer is removed from the record, so
     * that members that were only paused stop when they resume.
     *
     * @return the record, which has voters only if their release cannot answer; empty if another node has locked the store
     */
    private Optional<ClusterRecord> awaitEndOfCluster(String name) throws InterruptedException {
        Witness witness = openWitness.apply(name);
        RecordChallenge challenge = new RecordChallenge(self, Duration.ZERO);
        long deadlineNanos = System.nanoTime() + STORE_TIMEOUT.toNanos();
        Optional<ClusterRecord> write = Optional.empty();
        boolean hasLogged = false;
        while (System.nanoTime() - deadlineNanos < 0) {
            Optional<ClusterRecord> found = await(write.map(witness::replace).orElseGet(witness::read));
            // In this order, because a record that was read before the store was locked is that of an old cluster.
            if (lock.findOldStore(clusterName).isEmpty()) {
                return Optional.empty();
            } else if (found.isEmpty()) {
                challenge.restart();
                write = Optional.empty();
            } else if (!RecordFlags.isAnswering(found.get())) {
                return found;
            } else {
                if (!hasLogged) {
                    hasLogged = true;
                    LOG.info(
                            "Waiting up to {} s for a sign that the cluster [{}] still runs an older Muster on this store",
                            RecordChallenge.MIN_WAIT.toSeconds(),
                            name);
                }
                write = nextWrite(name, challenge, found.get());
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
        throw new StartFailure("timed out after " + STORE_TIMEOUT.toSeconds() + " s checking whether the cluster ["
                + name + "] still runs an older Muster; check that the store is reachable");
    }

    private static Optional<ClusterRecord> nextWrite(String name, RecordChallenge challenge, ClusterRecord record) {
        challenge.onRecord(System.nanoTime(), record);
        if (challenge.wasAnswered()) {
            throw new StartFailure(describeOldNode("the cluster [" + name + "] at "
                    + record.voters().stream().map(NodeId::address).collect(Collectors.joining(", "))));
        }
        return challenge.hasSucceeded()
                ? Optional.of(record.next(0, new TreeSet<>(), List.copyOf(record.voters())))
                : challenge.nextWrite(System.nanoTime());
    }

    /** Returns empty if the store has failed. */
    private static Optional<ClusterRecord> await(CompletionStage<ClusterRecord> request) throws InterruptedException {
        try {
            return Optional.of(request.toCompletableFuture().get(STORE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS));
        } catch (ExecutionException | TimeoutException failure) {
            LOG.debug("Failed to access a cluster record; retrying", failure);
            return Optional.empty();
        }
    }

    /** Finds the members of a cluster that answers no challenge, if they are reachable. */
    private void askForVersions(ClusterRecord record, ContactSource source) throws InterruptedException {
        SortedSet<ContactPoint> others = new TreeSet<>();
        record.voters().forEach(voter -> others.add(voter.contactPoint()));
        try {
            if (!(source instanceof ContactSource.Store)) {
                others.addAll(
                        ContactSourceReader.createDiscovery(source).lookup().contacts());
            }
        } catch (IOException unavailable) {
            LOG.debug("Failed to look up the contact points; formation reports that", unavailable);
        }
        others.remove(self.contactPoint());
        long deadlineNanos = System.nanoTime() + HANDSHAKE_TIMEOUT.toNanos();
        while (!others.isEmpty() && System.nanoTime() - deadlineNanos < 0) {
            CompletableFuture.allOf(others.stream()
                            .map(other -> handshake.sendHello(other.anyRun()).toCompletableFuture())
                            .toArray(CompletableFuture[]::new))
                    .join();
            requireNoOldNode(handshake);
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
    }
}
