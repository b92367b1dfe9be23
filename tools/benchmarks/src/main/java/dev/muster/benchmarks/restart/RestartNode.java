package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.FixedRateLoad;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** The child JVM of the {@code restart} case. It hosts entities, sends requests to them and leaves on command. */
public final class RestartNode {
    private static final int BURST = 20_000;
    private static final int WARM_UP_TIMEOUT_SECONDS = 10;

    private final RestartSubject.RunningNode runningNode;
    private final int entities;

    private RestartNode(NamedValues params) {
        this.runningNode = RestartSubject.fromLabel(params.getString("kind")).startNode(params);
        this.entities = params.getInt("entities");
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> new RestartNode(NamedValues.parse(arguments[0])).commands());
    }

    private ChildCommandServer commands() {
        return new ChildCommandServer()
                .on("start", request -> timeAsks(entities, CompletableFuture::join))
                .on("burst", request -> timeAsks(BURST, reply -> {}))
                .on("fill", request -> warmUpEntities())
                .on(
                        "call",
                        request -> new FixedRateLoad(this::askEntity)
                                .run(request.getInt("rate"), Duration.ofSeconds(request.getInt("seconds"))))
                .on("leave", request -> {
                    runningNode.leave();
                    return NamedValues.empty();
                });
    }

    /**
     * Asks every entity once. This is not measured, so a request that is lost while shards move is abandoned after a
     * short timeout.
     */
    private NamedValues warmUpEntities() {
        CompletableFuture.allOf(
                        LongStream.range(0, entities).mapToObj(this::askEntity).toArray(CompletableFuture[]::new))
                .handle((all, failure) -> true)
                .completeOnTimeout(false, WARM_UP_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
        return NamedValues.empty();
    }

    /** Sends {@code count} asks and returns the milliseconds until the first and the last reply. */
    private NamedValues timeAsks(int count, Consumer<CompletableFuture<?>> beforeNext) {
        long startNanos = System.nanoTime();
        CompletableFuture<Long> firstNanos = new CompletableFuture<>();
        List<CompletableFuture<?>> replies = new ArrayList<>();
        for (int sequence = 0; sequence < count; sequence++) {
            replies.add(askEntity(sequence).thenRunAsync(() -> firstNanos.complete(System.nanoTime()), Runnable::run));
            beforeNext.accept(replies.get(sequence));
        }
        replies.forEach(CompletableFuture::join);
        return NamedValues.empty()
                .with("first", (firstNanos.join() - startNanos) / 1e6)
                .with("all", (System.nanoTime() - startNanos) / 1e6);
    }

    private CompletableFuture<?> askEntity(long sequence) {
        return runningNode.increment("k" + sequence % entities).toCompletableFuture();
    }
}
