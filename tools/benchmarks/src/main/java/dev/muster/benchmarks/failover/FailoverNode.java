package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.ArrivalCounters;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.MessageSink;
import dev.muster.benchmarks.load.ShardEntityIds;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.load.SubjectNode;
import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.jspecify.annotations.Nullable;

/**
 * The child JVM of the {@code failover} case. It either suffers the fault or polls the entities of the node that does.
 */
public final class FailoverNode {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);
    private static final long LOCATE_TIMEOUT_SECONDS = 3;

    private final SubjectNode subject;
    private final List<TargetEntity> entities;
    private final MemberRemovalObserver removalObserver;
    private @Nullable ReactivationPoller poller;

    private FailoverNode(NamedValues params) throws Exception {
        SubjectKind kind = SubjectKind.fromLabel(params.getString("kind"));
        BenchNodeConfig nodeConfig = BenchNodeConfig.fromParams(params);
        subject = kind.startNode(nodeConfig, MessageSink.countingOnly(ArrivalCounters.processLocal()));
        entities = ShardEntityIds.onePerShard(kind, nodeConfig.shards()).stream()
                .map(subject::target)
                .toList();
        removalObserver = MemberRemovalObserver.subscribe(subject.system());
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> new FailoverNode(NamedValues.parse(arguments[0])).commands());
    }

    private ChildCommandServer commands() {
        return new ChildCommandServer()
                .on("oldest", request -> NamedValues.empty().with("address", oldestMemberAddress()))
                .on(
                        "count-in",
                        request -> NamedValues.empty()
                                .with(
                                        "entities",
                                        entitiesInProcess(request.getInt("pid")).size()))
                .on("follow", request -> {
                    removalObserver.observeMember(request.getString("address"));
                    return NamedValues.empty();
                })
                .on("learned", request -> removalObserver.awaitRemoval())
                .on("call", request -> {
                    poller = new ReactivationPoller(entitiesInProcess(request.getInt("pid")));
                    return NamedValues.empty();
                })
                .on("answers", request -> awaitReactivations());
    }

    private NamedValues awaitReactivations() throws Exception {
        if (poller == null) {
            throw new IllegalStateException("No entities are being polled; send the call command first");
        }
        try (ReactivationPoller activePoller = poller) {
            List<ReactivationPoller.Reactivation> reactivations = activePoller.awaitReactivations(COMMAND_TIMEOUT);
            return NamedValues.empty()
                    .with("owned", joinTimestamps(reactivations, ReactivationPoller.Reactivation::activatedNanos))
                    .with("answered", joinTimestamps(reactivations, ReactivationPoller.Reactivation::repliedNanos));
        }
    }

    private static String joinTimestamps(
            List<ReactivationPoller.Reactivation> reactivations,
            ToLongFunction<ReactivationPoller.Reactivation> timestampOf) {
        return reactivations.stream()
                .map(reactivation -> Long.toString(timestampOf.applyAsLong(reactivation)))
                .collect(Collectors.joining(","));
    }

    /**
     * Returns the entities hosted by the process. Pekko drops some requests while shards move, so an entity that does
     * not reply quickly is left out.
     */
    private List<TargetEntity> entitiesInProcess(long pid) {
        List<CompletableFuture<Boolean>> isHosted = new ArrayList<>();
        entities.forEach(entity -> isHosted.add(entity.askProcessId()
                .toCompletableFuture()
                .copy()
                .orTimeout(LOCATE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .handle((hostPid, failure) -> failure == null && (long) hostPid == pid)));
        List<TargetEntity> hosted = new ArrayList<>();
        for (int index = 0; index < entities.size(); index++) {
            if (isHosted.get(index).join()) {
                hosted.add(entities.get(index));
            }
        }
        return hosted;
    }

    private List<Member> upMembers() {
        List<Member> up = new ArrayList<>();
        Cluster.get(subject.system()).state().getMembers().forEach(member -> {
            if (member.status().equals(MemberStatus.up())) {
                up.add(member);
            }
        });
        return up;
    }

    private String oldestMemberAddress() {
        Member oldest = upMembers().get(0);
        for (Member member : upMembers()) {
            oldest = member.isOlderThan(oldest) ? member : oldest;
        }
        return oldest.address().getHost().orElseThrow() + ":"
                + oldest.address().getPort().orElseThrow();
    }
}
