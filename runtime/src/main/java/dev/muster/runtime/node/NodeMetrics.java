package dev.muster.runtime.node;

import dev.muster.crdt.CrdtMetrics;
import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.StoreFault;
import dev.muster.persistence.StoreHealth;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.join.OwnCertificates;
import dev.muster.runtime.web.EventStream;
import dev.muster.sharding.DeliveryCounters;
import dev.muster.sharding.ShardingCounters;
import dev.muster.sharding.threads.EntityThreads;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** One reading of what a node counts and measures. Names say which are counters. Labels must come from small sets, never from entity ids. */
public final class NodeMetrics {
    private final NodeComponents node;
    private final List<Metric> metrics = new ArrayList<>();

    private NodeMetrics(NodeComponents node) {
        this.node = node;
    }

    /** Returns the current values. The start time is zero until the node is up. */
    public static List<Metric> read(NodeComponents node) {
        return new NodeMetrics(node).collect();
    }

    private List<Metric> collect() {
        itself();
        members();
        detection(node.membership());
        add(
                "muster_local_shards",
                "Shards this node hosts.",
                "type",
                node.recorder().localShards());
        entities(node.sharding().counters());
        blocking(EntityThreads.of(node.system()));
        add(
                "muster_entity_unanswered_messages",
                "Stored messages of the entities on this node that are not answered yet.",
                node.sharding().unansweredMessages());
        add(
                "muster_workflows_stuck",
                "Workflows that try again and again on this node, until that works or a person decides.",
                "type",
                node.sharding().stuckWorkflows());
        add(
                "muster_consumer_lag_seconds",
                "How long the next event of a consumer has waited, on this node.",
                "consumer",
                node.consumers().lagSeconds());
        add(
                "muster_consumer_failing_shares",
                "Shares of a consumer on this node that stand still because of a failure.",
                "consumer",
                node.consumers().failing());
        add(
                "muster_consumer_failures_total",
                "Failed attempts of a consumer on this node to read or handle events.",
                "consumer",
                node.consumers().failures());
        journal(JournalMetrics.of(node.system()));
        journalSize();
        stores(StoreHealth.of(node.system()).faults());
        replication(node.crdts().metrics());
        streams(node.pages().streams());
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        SortedMap<String, Long> used = new TreeMap<>();
        used.put("heap", memory.getHeapMemoryUsage().getUsed());
        used.put("nonheap", memory.getNonHeapMemoryUsage().getUsed());
        add("muster_jvm_memory_used_bytes", "Memory the JVM uses.", "area", used);
        add(
                "muster_start_seconds",
                "Time from the call of start until the node was up.",
                seconds(node.startDuration().getNow(Duration.ZERO)));
        return List.copyOf(metrics);
    }

    private void itself() {
        add(
                "muster_build_info",
                "Always 1; the label says which Muster this is.",
                "version",
                Map.of(Version.text(), 1));
        SortedMap<String, Integer> passing = new TreeMap<>();
        node.readiness().checks().forEach(check -> passing.put(check, 1));
        node.readiness().faults().forEach(fault -> passing.put(fault.check(), 0));
        add("muster_ready", "1 while this condition of readiness holds.", "check", passing);
        add(
                "muster_downing_decisions_total",
                "Decisions of this node to remove members.",
                "ground",
                node.recorder().decisions());
        OwnCertificates.of(node.system())
                .expiry()
                .ifPresent(expiry -> add(
                        "muster_certificate_expiry_seconds",
                        "When the certificate of this node expires, in seconds since 1970.",
                        expiry.getEpochSecond()));
    }

    /** Of the file and its write-ahead log; Cassandra has metrics of its own. */
    private void journalSize() {
        NodeSettings.Storage storage = node.settings().storage();
        Path file = storage.data().resolve(JournalFiles.NAME);
        if (storage.store() == NodeSettings.Storage.Store.SQLITE && Files.isRegularFile(file)) {
            add("muster_journal_size_bytes", "What the SQLite journal takes on its disk.", JournalFiles.bytes(file));
        }
    }

    private void members() {
        SortedMap<String, Integer> byStatus = new TreeMap<>();
        for (Member.Status status : Member.Status.values()) {
            byStatus.put(status.name().toLowerCase(Locale.ROOT), 0);
        }
        int unreachable = 0;
        for (Member member : node.membership().members()) {
            byStatus.merge(member.status().name().toLowerCase(Locale.ROOT), 1, Integer::sum);
            unreachable += member.isReachable() ? 0 : 1;
        }
        add("muster_members", "Members as this node sees them.", "status", byStatus);
        add("muster_members_unreachable", "Members this node cannot reach.", unreachable);
        add(
                "muster_lease_seconds",
                "How long this node may act if nobody renews its lease; 0 when it may not.",
                seconds(node.lease().left()));
    }

    private void detection(Membership membership) {
        MembershipHealth health = membership.health();
        SortedMap<String, Double> levels = new TreeMap<>();
        SortedMap<String, Integer> brokenLinks = new TreeMap<>();
        Set<NodeId> members = new HashSet<>();
        membership.members().forEach(member -> members.add(member.node()));
        for (PeerHealth peer : health.peers()) {
            if (!members.contains(peer.node())) {
                continue; // it has not joined yet, or was refused
            }
            levels.put(peer.node().address(), peer.suspicionLevel());
            brokenLinks.put(peer.node().address(), peer.link() == PeerHealth.Link.DOWN ? 1 : 0);
        }
        add("muster_swim_local_health", "How much this node distrusts its own timing, 0 to 8.", health.localHealth());
        add("muster_swim_isolated", "1 while this node hears nobody.", health.isIsolated() ? 1 : 0);
        add("muster_swim_suspicion_level", "How improbable a node's silence is.", "node", levels);
        add("muster_swim_link_down", "1 while only others reach a node.", "node", brokenLinks);
        add(
                "muster_swim_events_total",
                "What failure detection did, dropped and bounded.",
                "event",
                membership.metrics().counts());
    }

    private void entities(ShardingCounters counters) {
        add("muster_entities", "Entities in memory.", counters.entities());
        add("muster_entity_failures_total", "Handlers, timers and pipes that threw.", counters.failures());
        add(
                "muster_entity_failed_writes_total",
                "Writes the journal failed or refused, as entities saw them.",
                counters.failedWrites());
        add(
                "muster_entity_overloads_total",
                "Requests refused because too many waited for one entity.",
                counters.overloads());
        add(
                "muster_malformed_frames_total",
                "Messages dropped because their frame could not be read.",
                counters.malformedFrames());
        add(
                "muster_unserializable_messages_total",
                "Requests refused because their value could not be decoded.",
                counters.unserializableMessages());
        deliveries(counters.deliveries());
    }

    private void blocking(EntityThreads threads) {
        add(
                "muster_entity_blocked_handlers_total",
                "Handlers that blocked their thread for more than a second.",
                threads.blockedHandlers());
        add("muster_entity_blocked_threads", "Entity threads that are blocked now.", threads.blockedThreads());
        add(
                "muster_entity_blocking_calls",
                "Calls of pipeBlocking and callBlocking that are running or waiting for a thread.",
                "type",
                threads.blockingCallsInProgress());
    }

    private void deliveries(DeliveryCounters counters) {
        add(
                "muster_delivery_fenced_total",
                "Requests that were refused because too few members heard this node.",
                counters.fenced());
        add(
                "muster_delivery_strays_total",
                "Requests of other nodes that came when their shard was not here any more.",
                counters.strays());
        add(
                "muster_delivery_undelivered_total",
                "Requests that reached no entity, as it failed and stopped.",
                counters.undelivered());
        add(
                "muster_delivery_expired_asks_total",
                "Asks that nobody answered in time, or whose node was removed.",
                counters.expiredAsks());
        add(
                "muster_delivery_unsent_total",
                "Requests and answers that waited for a node when it was removed.",
                counters.unsent());
        add(
                "muster_delivery_lost_total",
                "Requests and answers to this node that a broken connection lost.",
                counters.lostOnTheWay());
        add("muster_delivery_held", "Messages that wait here for the owner of their shard.", counters.held());
    }

    private void journal(JournalMetrics metrics) {
        add("muster_journal_written_events_total", "Events stored and acknowledged.", metrics.writtenEvents());
        add("muster_journal_written_states_total", "States stored and acknowledged.", metrics.writtenStates());
        add(
                "muster_journal_fenced_writes_total",
                "Writes refused because another node had taken the entity over.",
                metrics.fencedWrites());
        add("muster_journal_failed_writes_total", "Writes that failed.", metrics.failedWrites());
        add(
                "muster_journal_unclear_writes_total",
                "Writes of which the store did not say in time what became of them, so that it was asked.",
                metrics.unclearWrites());
        add(
                "muster_journal_rejected_writes_total",
                "Writes with an event or a state that could not be serialized.",
                metrics.rejectedWrites());
        add("muster_journal_writers", "Entities in memory whose events are written here.", metrics.writers());
        add(
                "muster_store_clock_skew_seconds",
                "How far this node's clock is ahead of the Cassandra servers; negative if it is behind.",
                seconds(metrics.clockSkew()));
    }

    private void stores(List<StoreFault> faults) {
        SortedMap<String, Integer> present = new TreeMap<>();
        for (StoreFault.Kind kind : StoreFault.Kind.values()) {
            present.put(kind.name().toLowerCase(Locale.ROOT), 0);
        }
        faults.forEach(fault -> present.put(fault.kind().name().toLowerCase(Locale.ROOT), 1));
        add("muster_store_fault", "1 while the store takes no writes for this reason.", "kind", present);
    }

    private void replication(CrdtMetrics metrics) {
        add("muster_crdt_sent_messages_total", "Messages of replicated data sent.", metrics.sentMessages());
        add("muster_crdt_received_messages_total", "Messages of replicated data accepted.", metrics.receivedMessages());
        add(
                "muster_crdt_dropped_messages_total",
                "Messages of replicated data that were malformed or meant for another node.",
                metrics.malformedFrames() + metrics.strayFrames());
        add("muster_crdt_buffered_bytes", "Replicated data sent and not yet acknowledged.", metrics.bufferedBytes());
    }

    private void streams(List<EventStream> streams) {
        add(
                "muster_event_stream_clients",
                "Clients that listen to server-sent events.",
                streams.stream().mapToInt(EventStream::clients).sum());
        add(
                "muster_event_stream_dropped_total",
                "Events dropped because a client was slow.",
                streams.stream().mapToLong(EventStream::dropped).sum());
        add(
                "muster_event_stream_cut_off_total",
                "Clients cut off because they did not read.",
                streams.stream().mapToLong(EventStream::cutOff).sum());
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }

    private void add(String name, String help, Number value) {
        add(name, help, "", Map.of("", value));
    }

    private void add(String name, String help, String label, Map<String, ? extends Number> values) {
        SortedMap<String, Double> doubles = new TreeMap<>();
        values.forEach((labelValue, value) -> doubles.put(labelValue, value.doubleValue()));
        metrics.add(new Metric(name, help, label, doubles));
    }
}
