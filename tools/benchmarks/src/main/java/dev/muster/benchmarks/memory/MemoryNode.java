package dev.muster.benchmarks.memory;

import dev.muster.benchmarks.load.ArrivalCounters;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.MessageSink;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.load.SubjectNode;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The child JVM of the {@code memory} case. It activates entities and reports its live heap size. */
public final class MemoryNode {
    private static final int MAX_IN_FLIGHT = 256;

    private MemoryNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> commands(NamedValues.parse(arguments[0])));
    }

    private static ChildCommandServer commands(NamedValues params) {
        SubjectNode subject = SubjectKind.fromLabel(params.getString("kind"))
                .startNode(
                        BenchNodeConfig.fromParams(params), MessageSink.countingOnly(ArrivalCounters.processLocal()));
        return new ChildCommandServer()
                .on("touch", request -> {
                    activateEntities(subject, request.getString("prefix"), request.getInt("entities"));
                    return NamedValues.empty();
                })
                .on("weigh", request -> NamedValues.empty().with("bytes", HostMachine.liveHeapBytes()));
    }

    private static void activateEntities(SubjectNode subject, String prefix, int entityCount) throws Exception {
        for (int from = 0; from < entityCount; from += MAX_IN_FLIGHT) {
            List<CompletableFuture<?>> replies = new ArrayList<>();
            for (int index = from; index < Math.min(entityCount, from + MAX_IN_FLIGHT); index++) {
                replies.add(subject.askMinimalEntity(prefix + index).toCompletableFuture());
            }
            for (var reply : replies) {
                reply.get();
            }
        }
    }
}
