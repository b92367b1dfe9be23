package dev.muster.runtime.node;

import dev.muster.crdt.metrics.CrdtMetrics;
import dev.muster.crdt.metrics.HandOverMetrics;
import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.NodeId;
import dev.muster.membership.PeerHealth;
import dev.muster.membership.risk.CurrentRisks;
import dev.muster.membership.wire.LaneCounters;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.runtime.feature.MetricList;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.health.Metric;
import dev.muster.runtime.health.SubscriptionCounts;
import dev.muster.runtime.overload.OverloadCounts;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.runtime.tls.NodeCertificates;
import dev.muster.runtime.web.EventStream;
import dev.muster.sharding.DeliveryCounters;
import dev.muster.sharding.ShardingCounters;
import dev.muster.sharding.bridge.startup.InheritedWork;
import dev.muster.sharding.cluster.placement.ShardMoveStats;
import dev.muster.workflows.limit.RateLimitStats;
import dev.muster.workflows.runner.UndoneWorkflows;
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
import java.util.concurrent.CompletableFuture;

/** Reads the metrics of a node and its features. */
public final class NodeMetrics {
    private final NodeComponents components;
    private final NodeServices node;
    private final MetricList metrics = new MetricList(new ArrayList<>());

    private NodeMetrics(NodeComponents components) {
        this.components = components;
        this.node = components.services();
    }

    /** Returns the current values. The start time is zero until the node is up. */
    public static List<Metric> read(NodeComponents node) {
        return new NodeMetrics(node).collect();
    }

    private List<Metric> collect() {
        addNodeMetrics();
        addMemberMetrics();
        addFailureDetectorMetrics(node.membership());
        add(
                "muster_local_shards",
                "Shards this node hosts.",
                "type",
                components.recorder().localShards());
        add(
                "muster_shard_moves_total",
                "Shard moves that this node has started as the coordinator, to balance the cluster.",
                "cause",
                ShardMoveStats.of(node.system()).countsByCause());
        addEntityMetrics(node.sharding().counters());
        addOverloadMetrics(OverloadCounts.read(node.system()));
        addBlockingMetrics(EntityThreads.of(node.system()));
        add(
                "muster_entity_unanswered_messages",
                "Outbox messages of the entities on this node that have not been answered yet.",
                node.sharding().unansweredMessages());
        add(
                "muster_entity_unhandled_rejections_total",
                "Rejections that neither a caller nor an onRejected handler has received.",
                ShardingStats.of(node.system()).unhandledRejections.sum());
        addWorkflowMetrics();
        addRateLimitMetrics(RateLimitStats.of(node.system()));

        addJournalMetrics(JournalMetrics.of(node.system()));
        addJournalSize();
        add(
                "muster_unfinished_erasures",
                "Erasures that this node has tried and failed to finish.",
                components.erasures().failedCount());
        addStoreFaults(StoreHealth.of(node.system()).faults());
        addReplicationMetrics(node.crdts().metrics(), node.crdts().handOverMetrics());
        addSubscriptionMetrics(SubscriptionCounts.read(node.system()));
        addEventStreamMetrics(components.pages());
        components.hooks().metrics().forEach(source -> source.accept(metrics));
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        SortedMap<String, Long> used = new TreeMap<>();
        used.put("heap", memory.getHeapMemoryUsage().getUsed());
        used.put("nonheap", memory.getNonHeapMemoryUsage().getUsed());
        add("muster_jvm_memory_used_bytes", "Memory the JVM uses.", "area", used);
        add(
                "muster_start_seconds",
                "How long the node took to start; 0 until it is up.",
                toSeconds(components.startDuration().getNow(Duration.ZERO)));
        return List.copyOf(metrics.metrics());
    }

    private void addWorkflowMetrics() {
        // The next scrape includes the stuck workflows of shards that have just arrived.
        CompletableFuture<?> unused = InheritedWork.of(node.system()).check(() -> StoreReaders.openView(node.system()));
        SortedMap<String, Integer> stuck = node.sharding().stuckWorkflows();
        add(
                "muster_workflows_stuck",
                "Workflows on this node that keep retrying and may need an operator.",
                "type",
                stuck);
        SortedMap<String, Long> undone = new TreeMap<>();
        stuck.keySet()
                .forEach(type ->
                        undone.put(type, UndoneWorkflows.of(node.system()).countOf(type)));
        add("muster_workflows_failed_total", "Workflows that were undone because a step failed.", "type", undone);
    }

    private void addNodeMetrics() {
        add(
                "muster_build_info",
                "Always 1; the label is the Muster version.",
                "version",
                Map.of(MusterVersion.current(), 1));
        SortedMap<String, Integer> passing = new TreeMap<>();
        node.readiness().checks().forEach(check -> passing.put(check, 1));
        node.readiness().faults().forEach(fault -> passing.put(fault.check(), 0));
        add("muster_ready", "1 while this readiness check passes, otherwise 0.", "check", passing);
        add(
                "muster_unsafe_setups",
                "Unsafe setups that this running node has found and that are not accepted.",
                CurrentRisks.of(node.system()).count());
        add(
                "muster_downing_decisions_total",
                "Decisions by this node to down members.",
                "ground",
                components.recorder().decisionCounts());
        NodeCertificates.of(node.system())
                .expiry()
                .ifPresent(expiry -> add(
                        "muster_certificate_expiry_seconds",
                        "When the certificate of this node expires, as Unix time.",
                        expiry.getEpochSecond()));
    }

    /** Reports the size of the SQLite file and its write-ahead log. Database servers have their own metrics. */
    private void addJournalSize() {
        Path file = NodeStore.of(node.system()).description().file();
        if (file != null && Files.isRegularFile(file)) {
            add("muster_journal_size_bytes", "Disk space used by the SQLite journal.", JournalFiles.totalBytes(file));
        }
    }

    private void addMemberMetrics() {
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
                "Time left on the node lease; at 0 the node serves no entities.",
                toSeconds(node.lease().left()));
        LaneCounters lane = LaneCounters.of(node.system());
        add(
                "muster_lease_packets_total",
                "Packets that renew leases; TCP takes over where UDP is blocked or late.",
                "event",
                new TreeMap<>(Map.of(
                        "sent-udp", lane.datagramsSent().sum(),
                        "sent-tcp", lane.arteryFramesSent().sum(),
                        "received-udp", lane.datagramsReceived().sum(),
                        "dropped-udp", lane.datagramsDropped().sum())));
    }

    private void addFailureDetectorMetrics(Membership membership) {
        MembershipHealth health = membership.health();
        SortedMap<String, Double> levels = new TreeMap<>();
        SortedMap<String, Integer> brokenLinks = new TreeMap<>();
        Set<NodeId> members = new HashSet<>();
        membership.members().forEach(member -> members.add(member.node()));
        for (PeerHealth peer : health.peers()) {
            if (!members.contains(peer.node())) {
                continue; // the peer has not joined yet, or was rejected
            }
            levels.put(peer.node().address(), peer.suspicionLevel());
            brokenLinks.put(peer.node().address(), peer.link() == PeerHealth.Link.DOWN ? 1 : 0);
        }
        add(
                "muster_swim_local_health",
                "0 when healthy, and up to 8 when this node's own timing is unreliable.",
                health.localHealth());
        add(
                "muster_swim_isolated",
                "1 while this node receives nothing from any other node.",
                health.isIsolated() ? 1 : 0);
        add("muster_swim_suspicion_level", "How improbable the silence of a member is (phi).", "node", levels);
        add("muster_swim_link_down", "1 while other nodes reach a member but this node does not.", "node", brokenLinks);
        add(
                "muster_swim_events_total",
                "Events of the failure detector, including dropped messages and reached limits.",
                "event",
                membership.metrics().counts());
    }

    private void addEntityMetrics(ShardingCounters counters) {
        add("muster_entities", "Entities in memory.", counters.entities());
        add("muster_entity_failures_total", "Handlers, timers and pipes that threw.", counters.failures());
        add(
                "muster_entity_failed_writes_total",
                "Journal writes that failed or were rejected, as seen by entities.",
                counters.failedWrites());
        add(
                "muster_entity_overloads_total",
                "Requests rejected because an entity's queue was full.",
                counters.overloads());
        add(
                "muster_malformed_frames_total",
                "Messages dropped because their frame could not be read.",
                counters.malformedFrames());
        add(
                "muster_unserializable_messages_total",
                "Requests rejected because their payload could not be decoded.",
                counters.unserializableMessages());
        addDeliveryMetrics(counters.deliveries());
    }

    private void addRateLimitMetrics(RateLimitStats stats) {
        add(
                "muster_rate_limit_waiting",
                "Calls in the queue of a rate limit that this node owns.",
                "limit",
                stats.waiting());
        add(
                "muster_rate_limit_calls_total",
                "Attempts that this node has started under a rate limit.",
                "limit",
                stats.calls());
        add(
                "muster_rate_limit_pauses_total",
                "Pauses that a service has asked this node for.",
                "limit",
                stats.pauses());
        add(
                "muster_rate_limit_expired_permits_total",
                "Permits that this node could not use in time.",
                "limit",
                stats.expiredPermits());
        add(
                "muster_rate_limit_failed_requests_total",
                "Requests for a permit that got no answer.",
                "limit",
                stats.failedRequests());
    }

    private void addOverloadMetrics(OverloadCounts counts) {
        add("muster_memory_budget_bytes", "Memory that this node may hold on behalf of traffic.", counts.budgetBytes());
        add("muster_memory_used_bytes", "Estimated memory that is charged to the budget.", "use", counts.usedBytes());
        add("muster_memory_refusals_total", "Work refused for lack of room in the budget.", "use", counts.refusals());
        add(
                "muster_delivery_waiting_tells",
                "Accepted tells that wait for a lease, the store or a rollout.",
                "reason",
                counts.waitingTells());
        add(
                "muster_overload_dropped_asks_total",
                "Queued asks dropped because they had expired or were about to.",
                counts.droppedAsks());
        add(
                "muster_overload_late_asks_total",
                "Asks refused on arrival because they would have expired before their turn.",
                counts.refusedLateAsks());
        add(
                "muster_overload_sender_pauses_total",
                "Times that this node paused the requests of another node.",
                counts.senderPauses());
        add(
                "muster_delivery_handed_back_total",
                "Queued requests returned to their senders in a hand-off.",
                counts.handedBackRequests());
    }

    private void addBlockingMetrics(EntityThreads threads) {
        add(
                "muster_entity_blocked_handlers_total",
                "Handlers that blocked their thread for more than a second.",
                threads.blockedHandlerCount());
        add("muster_entity_blocked_threads", "Entity threads that are blocked now.", threads.blockedThreadCount());
        add(
                "muster_entity_blocking_calls",
                "Calls of pipeBlocking and callBlocking that are running or waiting for a thread.",
                "type",
                threads.blockingCallsInProgress());
    }

    private void addDeliveryMetrics(DeliveryCounters counters) {
        add("muster_delivery_fenced_total", "Requests rejected because this node had no lease.", counters.fenced());
        add(
                "muster_delivery_strays_total",
                "Requests from other nodes that arrived after their shard had moved away.",
                counters.strays());
        add(
                "muster_delivery_undelivered_total",
                "Requests that reached no entity, because it had failed and stopped, and tells that were lost.",
                counters.undelivered());
        add(
                "muster_delivery_expired_asks_total",
                "Asks that timed out, or whose target node was removed.",
                counters.expiredAsks());
        add(
                "muster_delivery_unsent_total",
                "Requests and replies still queued for a node when it was removed.",
                counters.unsent());
        add(
                "muster_delivery_lost_total",
                "Always 0, because the requests and replies that a broken connection loses are sent again.",
                counters.lostOnTheWay());
        add(
                "muster_delivery_resent_total",
                "Requests and replies that this node sent again after a broken connection.",
                ShardingStats.of(node.system()).resentMessages.sum());
        add(
                "muster_delivery_held",
                "Messages buffered on this node until the owner of their shard is known.",
                counters.held());
    }

    private void addJournalMetrics(JournalMetrics metrics) {
        add("muster_journal_written_events_total", "Events stored and acknowledged.", metrics.writtenEvents());
        add("muster_journal_written_states_total", "States stored and acknowledged.", metrics.writtenStates());
        add(
                "muster_journal_fenced_writes_total",
                "Writes rejected because another node had taken over the entity.",
                metrics.fencedWrites());
        add("muster_journal_failed_writes_total", "Writes that failed.", metrics.failedWrites());
        add(
                "muster_journal_unclear_writes_total",
                "Writes whose outcome the store did not report in time, so that it had to be looked up.",
                metrics.unclearWrites());
        add(
                "muster_journal_rejected_writes_total",
                "Writes with an event or a state that could not be serialized.",
                metrics.rejectedWrites());
        add(
                "muster_journal_writers",
                "Entities in memory that write their events through this node.",
                metrics.writers());
        add(
                "muster_store_clock_skew_seconds",
                "How far this node's clock is ahead of the Cassandra servers; negative if it is behind.",
                toSeconds(metrics.clockSkew()));
    }

    private void addStoreFaults(List<StoreFault> faults) {
        SortedMap<String, Integer> present = new TreeMap<>();
        for (StoreFault.Kind kind : StoreFault.Kind.values()) {
            present.put(kind.name().toLowerCase(Locale.ROOT), 0);
        }
        faults.forEach(fault -> present.put(fault.kind().name().toLowerCase(Locale.ROOT), 1));
        add("muster_store_fault", "1 while the store has this fault.", "kind", present);
    }

    private void addReplicationMetrics(CrdtMetrics metrics, HandOverMetrics handOvers) {
        add("muster_crdt_hand_overs_total", "Hand-overs of stopped nodes merged.", handOvers.merged());
        add("muster_crdt_lost_writes_total", "Replicated writes that missed a hand-over.", handOvers.lostWrites());
        add("muster_crdt_sent_messages_total", "Messages of replicated data sent.", metrics.sentMessages());
        add("muster_crdt_received_messages_total", "Messages of replicated data accepted.", metrics.receivedMessages());
        add(
                "muster_crdt_dropped_messages_total",
                "Messages of replicated data that were malformed or addressed to another node.",
                metrics.malformedFrames() + metrics.strayFrames());
        add("muster_crdt_buffered_bytes", "Replicated data sent and not yet acknowledged.", metrics.bufferedBytes());
    }

    private void addSubscriptionMetrics(SubscriptionCounts counts) {
        add(
                "muster_subscribers",
                "Subscribers of watches, entity events and topics on this node.",
                "kind",
                counts.subscribers());
        add(
                "muster_subscription_sources",
                "Queries, entities and topics that this node polls for its subscribers.",
                "kind",
                counts.sources());
        add("muster_subscription_gaps_total", "Gaps signaled to subscribers on this node.", "reason", counts.gaps());
        add(
                "muster_subscription_failed_polls_total",
                "Polls for updates that failed and were repeated.",
                counts.failedPolls());
    }

    private void addEventStreamMetrics(NodePages pages) {
        add("muster_event_stream_clients", "Clients connected to server-sent event streams.", pages.openStreamCount());
        add(
                "muster_event_stream_dropped_total",
                "Events dropped because a client was slow.",
                pages.eventStreams().stream().mapToLong(EventStream::dropped).sum());
        add(
                "muster_event_stream_cut_off_total",
                "Event stream clients disconnected because they stopped reading.",
                pages.cutOffStreamCount());
        add(
                "muster_event_stream_fallbacks_total",
                "Streams of pages that used HTTP instead of a WebSocket.",
                "reason",
                pages.socketFallbacks());
    }

    private static double toSeconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }

    private void add(String name, String help, Number value) {
        metrics.add(name, help, value);
    }

    private void add(String name, String help, String label, Map<String, ? extends Number> values) {
        metrics.add(name, help, label, values);
    }
}
