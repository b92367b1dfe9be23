package dev.muster.benchmarks.handoff;

import dev.muster.benchmarks.load.ArrivalCounters;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.DeadLetterCounter;
import dev.muster.benchmarks.load.LoadGenerator;
import dev.muster.benchmarks.load.MessageSink;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.load.SubjectNode;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The child JVM of the {@code handoff} case. Its entities log every message they receive. On command it sends numbered
 * messages or leaves the cluster.
 */
public final class HandOffNode {
    private final Path directory;
    private final SubjectNode subject;
    private final ArrivalLog log;
    private final DeadLetterCounter deadLetters;
    private final LoadGenerator generator;
    private final AtomicReference<@Nullable NumberedSenders> activeSenders = new AtomicReference<>();

    private HandOffNode(NamedValues params) throws IOException {
        directory = Path.of(params.getString("folder"));
        log = ArrivalLog.create(
                arrivalLogFile(directory, ProcessHandle.current().pid()));
        subject = SubjectKind.fromLabel(params.getString("kind"))
                .startNode(BenchNodeConfig.fromParams(params), new MessageSink(ArrivalCounters.processLocal(), log));
        deadLetters = DeadLetterCounter.subscribe(subject.system());
        generator = new LoadGenerator(subject, ArrivalCounters.processLocal());
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> new HandOffNode(NamedValues.parse(arguments[0])).commands());
    }

    static Path arrivalLogFile(Path directory, long pid) {
        return directory.resolve("arrivals-" + pid);
    }

    /** Returns the file in which the sending process stores its message counts. */
    static Path sentCountsFile(Path directory) {
        return directory.resolve("sent");
    }

    private ChildCommandServer commands() {
        return new ChildCommandServer()
                .on("prepare", request -> {
                    generator.prepareEntities(request.getInt("entities"));
                    return NamedValues.empty();
                })
                .on(
                        "count-not-in",
                        request -> NamedValues.empty()
                                .with("others", generator.countEntitiesOutsideProcess(request.getInt("pid"))))
                .on("send", request -> {
                    activeSenders.set(NumberedSenders.start(
                            generator.targets(), request.getInt("senders"), request.getInt("rate")));
                    return NamedValues.empty();
                })
                .on("stop", request -> stopSending())
                .on("leave", request -> timeLeave())
                .on(
                        "arrived",
                        request -> NamedValues.empty()
                                .with("messages", log.messageCount())
                                .with("entities", log.distinctEntityCount()))
                .on(
                        "dead",
                        request -> NamedValues.empty()
                                .with("dead", deadLetters.count())
                                .with("last", deadLetters.lastDescription()));
    }

    private NamedValues timeLeave() {
        long startNanos = System.nanoTime();
        subject.leave();
        return NamedValues.empty().with("seconds", (System.nanoTime() - startNanos) / 1e9);
    }

    private NamedValues stopSending() throws IOException, InterruptedException {
        NumberedSenders senders = activeSenders.get();
        if (senders == null) {
            throw new IllegalStateException("No senders are running; send the send command first");
        }
        return senders.stop(sentCountsFile(directory));
    }
}
