package dev.muster.runtime;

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
import dev.muster.runtime.consumer.Consumers;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.join.OwnCertificates;
import dev.muster.runtime.web.EventStream;
import dev.muster.sharding.DeliveryCounters;
import dev.muster.sharding.ShardingCounters;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** What a node counts and measures. */
final class NodeMetrics {
    private final Node node;
    private final NodeParts parts;
    private final Consumers consumers;

    NodeMetrics(Node node, NodeParts parts, Consumers consumers) {
        this.node = node;
        this.parts = parts;
        this.consumers = consumers;
    }

    /** The values of this moment; {@code startTime} is zero while the start lasts. */
    List<Metric> read(List<EventStream> streams, Duration startTime) {
        MetricList list = new MetricList();
        itself(list);
        members(list);
        detection(list, node.membership());
        list.add("muster_local_shards", "Shards this node hosts.", "type", parts.localShards());
        entities(list, parts.sharding().counters());
        list.add(
                "muster_entity_unanswered_messages",
                "Messages that entities in memory have stored for others, and that are not answered yet.",
                parts.sharding().unansweredMessages());
        list.add(
                "muster_workflows_stuck",
                "Workflows that try again and again on this node, until that works or a person decides.",
                "type",
                parts.sharding().stuckWorkflows());
        list.add(
                "muster_consumer_lag_seconds",
                "How long the next event of a consumer has waited, on this node.",
                "consumer",
                consumers.lagSeconds());
        list.add(
                "muster_consumer_failing_shares",
                "Shares of a consumer on this node that stand still because of a failure.",
                "consumer",
                consumers.failing());
        journal(list, JournalMetrics.of(node.system()));
        journalSize(list);
        stores(list, StoreHealth.of(node.system()).faults());
        replication(list, parts.crdts().metrics());
        streams(list, streams);
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        SortedMap<String, Long> used = new TreeMap<>();
        used.put("heap", memory.getHeapMemoryUsage().getUsed());
        used.put("nonheap", memory.getNonHeapMemoryUsage().getUsed());
        list.add("muster_jvm_memory_used_bytes", "Memory the JVM uses.", "area", used);
        list.add("muster_start_seconds", "Time from the call of start until the node was up.", seconds(startTime));
        return list.metrics();
    }

    private void itself(MetricList list) {
        list.add(
                "muster_build_info",
                "Always 1; the label says which Muster this is.",
                "version",
                Map.of(Version.text(), 1));
        SortedMap<String, Integer> passing = new TreeMap<>();
        node.readiness().checks().forEach(check -> passing.put(check, 1));
        node.readiness().faults().forEach(fault -> passing.put(fault.check(), 0));
        list.add("muster_ready", "1 while this condition of readiness holds.", "check", passing);
        list.add(
                "muster_downing_decisions_total",
                "Decisions of this node to remove members.",
                "ground",
                parts.decisions());
        OwnCertificates.of(node.system())
                .expiry()
                .ifPresent(expiry -> list.add(
                        "muster_certificate_expiry_seconds",
                        "When the certificate of this node expires, in seconds since 1970.",
                        expiry.getEpochSecond()));
    }

    /** Of the file and its write-ahead log; Cassandra has metrics of its own. */
    private void journalSize(MetricList list) {
        NodeSettings.Storage storage = node.settings().storage();
        Path file = storage.data().resolve(JournalFiles.NAME);
        if (storage.store() == NodeSettings.Storage.Store.SQLITE && Files.isRegularFile(file)) {
            list.add(
                    "muster_journal_size_bytes",
                    "What the SQLite journal takes on its disk.",
                    JournalFiles.bytes(file));
        }
    }

    private void members(MetricList list) {
        SortedMap<String, Integer> byStatus = new TreeMap<>();
        for (Member.Status status : Member.Status.values()) {
            byStatus.put(status.name().toLowerCase(Locale.ROOT), 0);
        }
        int unreachable = 0;
        for (Member member : node.membership().members()) {
            byStatus.merge(member.status().name().toLowerCase(Locale.ROOT), 1, Integer::sum);
            unreachable += member.isReachable() ? 0 : 1;
        }
        list.add("muster_members", "Members as this node sees them.", "status", byStatus);
        list.add("muster_members_unreachable", "Members this node cannot reach.", unreachable);
        list.add(
                "muster_lease_seconds",
                "How long this node may act if nobody renews its lease; 0 when it may not.",
                seconds(parts.lease().left()));
    }

    private static void detection(MetricList list, Membership membership) {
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
        list.add(
                "muster_swim_local_health",
                "How much this node distrusts its own timing, 0 to 8.",
                health.localHealth());
        list.add("muster_swim_isolated", "1 while this node hears nobody.", health.isIsolated() ? 1 : 0);
        list.add("muster_swim_suspicion_level", "How improbable a node's silence is.", "node", levels);
        list.add("muster_swim_link_down", "1 while only others reach a node.", "node", brokenLinks);
        list.add(
                "muster_swim_events_total",
                "What failure detection did, dropped and bounded.",
                "event",
                membership.metrics().counts());
    }

    private static void entities(MetricList list, ShardingCounters counters) {
        list.add("muster_entities", "Entities in memory.", counters.entities());
        list.add("muster_entity_failures_total", "Handlers, timers and pipes that threw.", counters.failures());
        list.add(
                "muster_entity_failed_writes_total",
                "Writes the journal failed or refused, as entities saw them.",
                counters.failedWrites());
        list.add(
                "muster_entity_overloads_total",
                "Requests refused because too many waited for one entity.",
                counters.overloads());
        list.add(
                "muster_malformed_frames_total",
                "Messages dropped because their frame could not be read.",
                counters.malformedFrames());
        list.add(
                "muster_unserializable_messages_total",
                "Requests refused because their value could not be decoded.",
                counters.unserializableMessages());
        deliveries(list, counters.deliveries());
    }

    private static void deliveries(MetricList list, DeliveryCounters counters) {
        list.add(
                "muster_delivery_fenced_total",
                "Requests that were refused because too few members heard this node.",
                counters.fenced());
        list.add(
                "muster_delivery_strays_total",
                "Requests of other nodes that came when their shard was not here any more.",
                counters.strays());
        list.add(
                "muster_delivery_undelivered_total",
                "Requests that reached no entity, as it failed and stopped.",
                counters.undelivered());
        list.add(
                "muster_delivery_expired_asks_total",
                "Asks that nobody answered in time, or whose node was removed.",
                counters.expiredAsks());
        list.add(
                "muster_delivery_unsent_total",
                "Requests and answers that waited for a node when it was removed.",
                counters.unsent());
        list.add(
                "muster_delivery_lost_total",
                "Requests and answers to this node that a broken connection lost.",
                counters.lostOnTheWay());
        list.add("muster_delivery_held", "Messages that wait here for the owner of their shard.", counters.held());
    }

    private static void journal(MetricList list, JournalMetrics metrics) {
        list.add("muster_journal_written_events_total", "Events stored and acknowledged.", metrics.writtenEvents());
        list.add("muster_journal_written_states_total", "States stored and acknowledged.", metrics.writtenStates());
        list.add(
                "muster_journal_fenced_writes_total",
                "Writes refused because another node had taken the entity over.",
                metrics.fencedWrites());
        list.add("muster_journal_failed_writes_total", "Writes that failed.", metrics.failedWrites());
        list.add(
                "muster_journal_unclear_writes_total",
                "Writes of which the store did not say in time what became of them, so that it was asked.",
                metrics.unclearWrites());
        list.add(
                "muster_journal_rejected_writes_total",
                "Writes with an event or a state that could not be serialized.",
                metrics.rejectedWrites());
        list.add("muster_journal_writers", "Entities in memory whose events are written here.", metrics.writers());
    }

    private static void stores(MetricList list, List<StoreFault> faults) {
        SortedMap<String, Integer> present = new TreeMap<>();
        for (StoreFault.Kind kind : StoreFault.Kind.values()) {
            present.put(kind.name().toLowerCase(Locale.ROOT), 0);
        }
        faults.forEach(fault -> present.put(fault.kind().name().toLowerCase(Locale.ROOT), 1));
        list.add("muster_store_fault", "1 while the store takes no writes for this reason.", "kind", present);
    }

    private static void replication(MetricList list, CrdtMetrics metrics) {
        list.add("muster_crdt_sent_messages_total", "Messages of replicated data sent.", metrics.sentMessages());
        list.add(
                "muster_crdt_received_messages_total",
                "Messages of replicated data accepted.",
                metrics.receivedMessages());
        list.add(
                "muster_crdt_dropped_messages_total",
                "Messages of replicated data that were malformed or meant for another node.",
                metrics.malformedFrames() + metrics.strayFrames());
        list.add(
                "muster_crdt_buffered_bytes",
                "Replicated data sent and not yet acknowledged.",
                metrics.bufferedBytes());
    }

    private static void streams(MetricList list, List<EventStream> streams) {
        list.add(
                "muster_event_stream_clients",
                "Clients that listen to server-sent events.",
                streams.stream().mapToInt(EventStream::clients).sum());
        list.add(
                "muster_event_stream_dropped_total",
                "Events dropped because a client was slow.",
                streams.stream().mapToLong(EventStream::dropped).sum());
        list.add(
                "muster_event_stream_cut_off_total",
                "Clients cut off because they did not read.",
                streams.stream().mapToLong(EventStream::cutOff).sum());
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }
}
