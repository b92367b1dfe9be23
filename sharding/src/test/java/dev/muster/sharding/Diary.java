package dev.muster.sharding;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** An event-sourced list of texts that can be erased. */
public final class Diary extends EventSourcedEntity<Diary, Diary.Pages, Diary.Written> {
    static final AtomicReference<CompletableFuture<String>> LETTER = new AtomicReference<>(new CompletableFuture<>());

    public sealed interface Command<R> extends Request<Diary, R> {}

    public record Pages(List<String> texts) {}

    public record Written(String text) {}

    public record Write(String text) implements Command<Integer> {}

    public record Read() implements Command<Pages> {}

    public record Burn() implements Command<Pages> {}

    public record BurnBadly() implements Command<Void> {}

    public record Remind(String text, Duration after) implements Command<Void> {}

    public record AwaitLetter() implements Command<Void> {}

    public Diary() {
        super(new Pages(List.of()));
        on(
                Write.class,
                write -> persist(new Written(write.text()))
                        .thenReply(pages -> pages.texts().size()));
        on(Read.class, read -> reply(state()));
        on(Burn.class, burn -> forget().thenReply(pages -> pages));
        on(
                BurnBadly.class,
                burn -> forget().thenReply(pages -> {
                    throw new IllegalStateException("burnt fingers");
                }));
        on(Remind.class, remind -> {
            timers().after(remind.text(), remind.after(), new Write(remind.text()));
            return done();
        });
        on(AwaitLetter.class, await -> {
            pipe(LETTER.get(), Write::new);
            return done();
        });
    }

    @Override
    protected Pages apply(Pages pages, Written event) {
        return new Pages(
                Stream.concat(pages.texts().stream(), Stream.of(event.text())).toList());
    }
}
