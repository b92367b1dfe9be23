package dev.muster.benchmarks.membership;

import dev.muster.benchmarks.load.ArrivalCounters;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.MessageSink;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.load.SubjectNode;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.lang.management.ManagementFactory;
import org.apache.pekko.cluster.Cluster;

/** The child JVM of the {@code idle} case: a complete Muster node, or a Pekko node with Cluster Sharding. */
public final class IdleNode {
    private IdleNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> commands(NamedValues.parse(arguments[0])));
    }

    private static ChildCommandServer commands(NamedValues params) {
        SubjectKind kind = params.getString("subject").equals("muster") ? SubjectKind.MUSTER : SubjectKind.TYPED;
        BenchNodeConfig nodeConfig = BenchNodeConfig.fromParams(params);
        SubjectNode node = kind.startNode(nodeConfig, MessageSink.countingOnly(ArrivalCounters.processLocal()));
        MemberNode member = new MemberNode(Cluster.get(node.system()));
        return new ChildCommandServer()
                .on("reach", request -> {
                    NamedValues result = member.awaitMembers(request.getInt("members"));
                    node.askMinimalEntity(nodeConfig.endpoint().address())
                            .toCompletableFuture()
                            .join();
                    return result;
                })
                .on(
                        "spent",
                        request -> member.readUsage(request.getInt("members"))
                                .with(
                                        "threads",
                                        ManagementFactory.getThreadMXBean().getThreadCount()));
    }
}
