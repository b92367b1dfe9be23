package dev.muster.sharding;

import dev.muster.entities.foundation.subscription.FollowedSource;
import dev.muster.sharding.bridge.EntityTypeAccess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * An entity whose handlers the tests assemble. Its state is a list of notes. A request
 * names its script, so the same script can run as an ask, a stored message, a reminder or a reply handler.
 */
final class Programmable extends EventSourcedEntity<Programmable, List<String>, Programmable.Noted> {
    /** The ids of the entities that have been activated, once for each activation. */
    static final Queue<String> ACTIVATIONS = new ConcurrentLinkedQueue<>();

    static final Queue<String> PASSIVATIONS = new ConcurrentLinkedQueue<>();

    private static final Map<String, Function<Programmable, Effect<Void>>> SCRIPTS = new ConcurrentHashMap<>();

    enum OwnWork {
        PIPE,
        TIMER,
        SUBSCRIPTION
    }

    record Noted(String text) {}

    /**
     * Runs a script. When sent as a stored message, the sender runs {@code onReply} on the reply, unless it is empty.
     */
    record Run(String script, String onReply) implements Request<Programmable, Void> {
        Run whenAnswered(Function<Programmable, Effect<Void>> handler) {
            return new Run(script, run(handler).script());
        }
    }

    /** Runs a script too, but is not of the same class as a blocked {@link Run}. */
    record Command(String script) implements Request<Programmable, Void> {}

    record Note(String text) implements Request<Programmable, Void> {}

    record Notes() implements Request<Programmable, List<String>> {}

    record Erase() implements Request<Programmable, Void> {}

    Programmable() {
        super(List.of());
        on(Run.class, run -> SCRIPTS.get(run.script()).apply(this));
        on(Command.class, command -> SCRIPTS.get(command.script()).apply(this));
        on(Note.class, note -> note(note.text()).thenDone());
        onQuery(Notes.class, notes -> reply(state()));
        on(Erase.class, erase -> erase());
        onReply(
                Run.class,
                (run, none) -> run.onReply().isEmpty()
                        ? done()
                        : SCRIPTS.get(run.onReply()).apply(this));
        onRejected(Erase.class, (erase, reason) -> note(reason).thenDone());
    }

    static Run run(Function<Programmable, Effect<Void>> script) {
        String name = UUID.randomUUID().toString();
        SCRIPTS.put(name, script);
        return new Run(name, "");
    }

    /** Returns a message whose handler throws until the gate is open. */
    static Run failingUntil(AtomicBoolean isOpen) {
        return run(receiver -> {
            if (!isOpen.get()) {
                throw new IllegalStateException("closed");
            }
            return receiver.done();
        });
    }

    Persisted<List<String>> note(String text) {
        return persist(new Noted(text));
    }

    Effect<Void> erase() {
        return forget().thenDone();
    }

    /** Sends this entity a request through a pipe, a timer or a subscription. */
    Effect<Void> requestAsOwnWork(OwnWork source, Request<Programmable, Void> request) {
        switch (source) {
            case PIPE -> pipe(CompletableFuture.completedFuture(request), result -> result);
            case TIMER -> timers().after("timer", Duration.ZERO, request);
            case SUBSCRIPTION -> {
                SubmissionPublisher<String> publisher = new SubmissionPublisher<>(Runnable::run, 1);
                Flow.Publisher<String> once = subscriber -> {
                    publisher.subscribe(subscriber);
                    publisher.submit("");
                };
                EntityTypeAccess.behaviorOf(this)
                        .follow(
                                "source",
                                new FollowedSource<>(once, element -> request, cause -> request, any -> false));
            }
        }
        return done();
    }

    /** Returns a write that adds messages for one receiver to the outbox. */
    Persisted<List<String>> send(String to, List<? extends Request<Programmable, ?>> messages) {
        Persisted<List<String>> write = persist();
        messages.forEach(message -> write.thenSend(other(to), message));
        return write;
    }

    EntityRef<Programmable> other(String id) {
        return entity(Programmable.class, id);
    }

    @Override
    protected void onActivate() {
        ACTIVATIONS.add(id());
    }

    @Override
    protected void onPassivate() {
        PASSIVATIONS.add(id());
    }

    @Override
    protected List<String> apply(List<String> notes, Noted event) {
        return Stream.concat(notes.stream(), Stream.of(event.text())).toList();
    }
}
