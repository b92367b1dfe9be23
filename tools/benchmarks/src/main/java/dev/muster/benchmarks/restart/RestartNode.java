package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.Pace;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** A node that asks, answers, and may be restarted. */
public final class RestartNode {
    private static final int BURST = 20_000;
    private static final int FILL_SECONDS = 10;

    private final Contender.Member member;
    private final int entities;

    private RestartNode(Words words) {
        this.member = Contender.labelled(words.text("kind")).start(words);
        this.entities = words.number("entities");
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> new RestartNode(Words.parse(arguments[0])).commands());
    }

    private Commands commands() {
        return new Commands()
                .on("start", order -> ask(entities, CompletableFuture::join))
                .on("burst", order -> ask(BURST, answer -> {}))
                .on("fill", order -> fill())
                .on(
                        "call",
                        order -> new Pace(this::ask)
                                .run(order.number("rate"), Duration.ofSeconds(order.number("seconds"))))
                .on("leave", order -> {
                    member.leave();
                    return Words.none();
                });
    }

    /** Asks each entity. This is not measured, so an ask that is lost while shards move is not waited for long. */
    private Words fill() {
        CompletableFuture.allOf(
                        LongStream.range(0, entities).mapToObj(this::ask).toArray(CompletableFuture[]::new))
                .handle((all, failure) -> true)
                .completeOnTimeout(false, FILL_SECONDS, TimeUnit.SECONDS)
                .join();
        return Words.none();
    }

    /** Asks so many times, and says after how many milliseconds the first and the last answer came. */
    private Words ask(int times, Consumer<CompletableFuture<?>> beforeNext) {
        long beginNanos = System.nanoTime();
        CompletableFuture<Long> firstNanos = new CompletableFuture<>();
        List<CompletableFuture<?>> answers = new ArrayList<>();
        for (int number = 0; number < times; number++) {
            answers.add(ask(number).thenRunAsync(() -> firstNanos.complete(System.nanoTime()), Runnable::run));
            beforeNext.accept(answers.get(number));
        }
        answers.forEach(CompletableFuture::join);
        return Words.none()
                .with("first", (firstNanos.join() - beginNanos) / 1e6)
                .with("all", (System.nanoTime() - beginNanos) / 1e6);
    }

    private CompletableFuture<?> ask(long number) {
        return member.add("k" + number % entities).toCompletableFuture();
    }
}
