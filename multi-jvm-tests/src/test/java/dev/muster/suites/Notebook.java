package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A list of lines, in which a lost, repeated or reordered request is easy to see. */
final class Notebook extends EventSourcedEntity<Notebook, List<String>, Notebook.Written> {
    private static final Duration SNOOZE = Duration.ofSeconds(1);

    record Written(String line) {}

    /** Replies with the number of lines. */
    record Write(String line) implements Request<Notebook, Integer> {}

    /** Fails while the {@link Gate} is closed, so it stays in its sender's outbox. */
    record GatedWrite(String line) implements Request<Notebook, Integer> {}

    record Send(String receiver, String line, boolean isGated) implements Request<Notebook, Void> {}

    /** Sets a reminder that writes to the receiver, and another that is not due during the test. */
    record SetReminders(String receiver) implements Request<Notebook, Void> {}

    /** A reminder that sets itself again while the {@link Gate} is closed. */
    record Ring(String receiver, String line) implements Request<Notebook, Void> {}

    record Read() implements Request<Notebook, List<String>> {}

    Notebook() {
        super(List.of());
        on(Write.class, write -> persist(new Written(write.line())).thenReply(List::size));
        on(GatedWrite.class, write -> {
            if (!Gate.isOpen()) {
                throw new IllegalStateException("the gate is closed");
            }
            return persist(new Written(write.line())).thenReply(List::size);
        });
        on(Send.class, send -> {
            Request<Notebook, Integer> write = send.isGated() ? new GatedWrite(send.line()) : new Write(send.line());
            return persist()
                    .thenSend(entity(Notebook.class, send.receiver()), write)
                    .thenDone();
        });
        on(
                SetReminders.class,
                set -> persist()
                        .remind("due", SNOOZE, new Ring(set.receiver(), "due"))
                        .remind("too early", Duration.ofDays(1), new Ring(set.receiver(), "too early"))
                        .thenDone());
        on(
                Ring.class,
                ring -> Gate.isOpen()
                        ? persist()
                                .thenSend(entity(Notebook.class, ring.receiver()), new Write(ring.line()))
                                .thenDone()
                        : persist().remind(ring.line(), SNOOZE, ring).thenDone());
        on(Read.class, read -> reply(state()));
    }

    @Override
    protected List<String> apply(List<String> lines, Written event) {
        return Stream.concat(lines.stream(), Stream.of(event.line())).toList();
    }
}
