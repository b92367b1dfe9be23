package dev.muster.crdt;

import dev.muster.crdt.durable.DurableLog;
import dev.muster.crdt.durable.Prefixes;
import dev.muster.crdt.replication.Abilities;
import dev.muster.membership.Membership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * The replicated data of one node: counters, sets, registers and presence, written here at once and equal everywhere soon. What a
 * change costs follows the change, not the size of what is changed.
 * Every member holds everything. Data lives as long as some member does, unless its key is durable.
 *
 * <p>Safe for use from any thread.
 */
public final class Crdts implements Values, AutoCloseable {
    private final ReplicationNode node;

    private Crdts(ReplicationNode node) {
        this.node = node;
    }

    /**
     * Starts the replication on a node; once per actor system. When that leaves the cluster by Pekko's coordinated shutdown, which a SIGTERM
     * begins, the replication ends as by {@link #close}, after the shards have been handed over.
     *
     * @param system with the cluster provider
     * @param membership of the same system; stays the caller's to close
     */
    public static Crdts start(ActorSystem<?> system, Membership membership, CrdtSettings settings) {
        return new Crdts(ReplicationNode.start(system, membership, settings, null));
    }

    /**
     * The same for a node with durable keys.
     *
     * @param system has the {@link #roles} of these keys
     * @param log the same for all members
     */
    public static Crdts start(ActorSystem<?> system, Membership membership, CrdtSettings settings, DurableLog log) {
        return new Crdts(ReplicationNode.start(system, membership, settings, log));
    }

    /**
     * The cluster roles by which a node tells the others what its replication does.
     *
     * @param durableKeys how the keys begin that are to be stored: at most 64 prefixes of 1 to 128 bytes, or {@code *} for all keys
     * @throws IllegalArgumentException if they are no such prefixes
     */
    public static List<String> roles(List<String> durableKeys) {
        List<String> roles = new ArrayList<>(
                Prefixes.parse("muster.durable-keys", durableKeys).roles());
        roles.add(Abilities.RELAYS);
        return List.copyOf(roles);
    }

    /**
     * Ends when this node has joined and has what was stored of durable keys; at once if it has none. Fails with an {@link
     * IllegalStateException} that says why if that takes too long.
     *
     * @param timeout positive, at most 100 days
     */
    public CompletionStage<Void> restored(Duration timeout) {
        return node.restored(timeout);
    }

    @Override
    public Counters counters() {
        return node.values().counters();
    }

    @Override
    public Sets sets() {
        return node.values().sets();
    }

    @Override
    public Registers registers() {
        return node.values().registers();
    }

    @Override
    public Flags flags() {
        return node.values().flags();
    }

    @Override
    public Maps maps() {
        return node.values().maps();
    }

    /** The bounded counters. */
    public BoundedCounters boundedCounters() {
        return node.boundedCounters();
    }

    /**
     * The presence of a topic. Keep it if you read it often: what it has found out of who is present goes with it.
     *
     * @param topic 1 byte to 1 KiB in UTF-8
     * @throws IllegalArgumentException if the topic is empty or too long
     */
    public Presence presence(String topic) {
        return node.presence(topic);
    }

    /**
     * The topics in which somebody is present, each with the number of its sessions. For a look now and then: the time that it takes
     * grows with all keys and sessions.
     */
    public SortedMap<String, Integer> presenceTopics() {
        return node.presenceTopics();
    }

    /**
     * Ends when enough members have all that this node has written so far; fails with {@link LevelNotReached} if they do not say so
     * in time, and at once if there are not as many. With {@link Level#STORED}, when its writes to durable keys are in the store.
     *
     * @param timeout positive, at most 100 days
     * @throws IllegalStateException for {@link Level#STORED} on a node without durable keys
     */
    public CompletionStage<Void> flush(Level level, Duration timeout) {
        return node.flush(level, timeout);
    }

    /**
     * Ends when this node has seen all that the token covers; at once if it has, which costs no message. What is read here from then
     * on is not older than what the session has seen, and what is written here is written over it. Fails with {@link NotCaughtUp} if
     * that takes too long, and at once when what is missing is lost; then nothing has changed.
     *
     * @param token of handles on any node
     * @param timeout positive, at most 100 days. A node that has just joined needs some seconds until it can answer.
     */
    public CompletionStage<Void> catchUp(SessionToken token, Duration timeout) {
        return node.catchUp(token, timeout);
    }

    /**
     * Ends when this node has all the data that enough members have, as it does some time after it has joined; fails with {@link
     * LevelNotReached} if that takes too long, and at once if there are not as many. Where more than 32 members pass changes on
     * for each other, those from which this node gets them stand for all.
     *
     * @param timeout positive
     */
    public CompletionStage<Void> catchUp(Level level, Duration timeout) {
        return node.catchUp(level, timeout);
    }

    /** What was done and dropped so far. */
    public CrdtMetrics metrics() {
        return node.metrics();
    }

    /**
     * Ends this node's presence sessions, sends every other member what it was not sent yet, and stops the replication once
     * they all have acknowledged it, or after a second; blocks until then, for two seconds at most. Each member is sent at
     * most {@link CrdtSettings#bufferBytes} at once, and again what it does not acknowledge. Before all that, a node with durable keys waits up
     * to five seconds until its writes are stored.
     *
     * <p>Not guaranteed: that a member gets this node's last writes if it does not answer within the second, or had more than
     * the buffer to get; what another member got reaches it all the same. Handles keep their last values and accept writes
     * that nobody else will see.
     */
    @Override
    public void close() {
        node.close();
    }
}
