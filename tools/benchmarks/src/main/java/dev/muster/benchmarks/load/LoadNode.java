package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The child JVM of the {@code local} and {@code remote} cases. It hosts entities that count their messages, and
 * generates load on command.
 */
public final class LoadNode {
    /** The name of the file in the cluster's directory through which the nodes share their arrival counters. */
    private static final String COUNTERS_FILE = "counts";

    private LoadNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> commands(NamedValues.parse(arguments[0])));
    }

    private static ChildCommandServer commands(NamedValues params) throws IOException {
        ArrivalCounters counters = sharedCounters(params);
        SubjectNode subject = SubjectKind.fromLabel(params.getString("kind"))
                .startNode(BenchNodeConfig.fromParams(params), MessageSink.countingOnly(counters));
        DeadLetterCounter deadLetters = DeadLetterCounter.subscribe(subject.system());
        return loadCommands(new LoadGenerator(subject, counters))
                .on(
                        "cost",
                        request -> NamedValues.empty()
                                .with("cpu", HostMachine.processCpuNanos())
                                .with("dead", deadLetters.count())
                                .with("last", deadLetters.lastDescription()));
    }

    static ArrivalCounters sharedCounters(NamedValues params) throws IOException {
        return ArrivalCounters.sharedThroughFile(
                Path.of(params.getString("folder")).resolve(COUNTERS_FILE));
    }

    /** Returns the commands that prepare entities and send messages to them. */
    static ChildCommandServer loadCommands(LoadGenerator generator) {
        return new ChildCommandServer()
                .on("prepare", request -> {
                    generator.prepareEntities(request.getInt("entities"));
                    return NamedValues.empty();
                })
                .on(
                        "prepare-in",
                        request -> NamedValues.empty()
                                .with(
                                        "others",
                                        generator.prepareEntitiesInProcess(
                                                request.getInt("pid"), request.getInt("entities"))))
                .on(
                        "count-not-in",
                        request -> NamedValues.empty()
                                .with("others", generator.countEntitiesOutsideProcess(request.getInt("pid"))))
                .on("load", request -> generator.run(LoadSpec.fromParams(request)))
                .on("pace", request -> askAtFixedRate(generator.targets(), request));
    }

    private static NamedValues askAtFixedRate(TargetEntity[] targets, NamedValues request) throws InterruptedException {
        NamedValues result = new FixedRateLoad(number -> targets[(int) (number % targets.length)].ask(0, number))
                .run(request.getDouble("rate"), Duration.ofMillis(request.getInt("millis")));
        if (result.getInt("failed") > 0) {
            throw new IllegalStateException(result.getString("failed") + " asks failed");
        }
        return result;
    }
}
