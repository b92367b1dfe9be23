package dev.muster.runtime.context;

import dev.muster.sharding.Effect;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** An account of one tenant, whose events record the context that their handler has seen. */
final class Ledger extends EventSourcedEntity<Ledger, Ledger.State, Ledger.Noted> {
    private static final Logger LOG = LoggerFactory.getLogger(Ledger.class);

    record State(String tenant, List<String> notes) {}

    record Noted(String text, String tenant) {}

    /** Stores its text and the context, and replies with the context of the reply function. */
    record Note(String text) implements Request<Ledger, String> {}

    record Claim(String tenant) implements Request<Ledger, Void> {}

    record WhoAmI() implements Request<Ledger, String> {}

    record Notes() implements Request<Ledger, List<String>> {}

    /** Starts every kind of work that a request can cause. */
    record Spread(String other) implements Request<Ledger, Void> {}

    record SendAs(String other, String tenant) implements Request<Ledger, Void> {}

    record Fail() implements Request<Ledger, Void> {}

    record Erase() implements Request<Ledger, Void> {}

    Ledger() {
        super(new State("", List.of()));
        storeContextWithEvents("user");
        checkRequests((request, context) -> {
            if (context.get("broken").isPresent()) {
                throw new StackOverflowError();
            } else if (!state().tenant().isEmpty() && !context.get("tenant").equals(Optional.of(state().tenant()))) {
                throw RequestRejected.withCode("forbidden", "another tenant");
            }
        });
        on(Note.class, note -> {
            LOG.info("noting {}", note.text());
            return note(note.text()).thenReply(state -> user());
        });
        on(Claim.class, claim -> persist(new Noted("claimed", claim.tenant())).thenDone());
        on(WhoAmI.class, query -> reply(user()));
        on(Notes.class, query -> reply(state().notes()));
        on(Spread.class, this::spread);
        on(
                SendAs.class,
                send -> persist()
                        .thenSend(
                                entity(Ledger.class, send.other())
                                        .withContext(RequestContext.of("tenant", send.tenant())),
                                new Note("sent"))
                        .thenDone());
        on(Fail.class, fail -> {
            throw new IllegalStateException("as requested");
        });
        on(Erase.class, erase -> forget().thenDone());
        onReply(Note.class, (note, reply) -> note("reply").thenDone());
        onRejected(Note.class, (note, reason) -> note(reason).thenDone());
    }

    static String user() {
        return RequestContext.current().get("user").orElse("nobody");
    }

    private Persisted<State> note(String text) {
        return persist(new Noted(text + ":" + user(), state().tenant()));
    }

    private Effect<Void> spread(Spread spread) {
        EntityRef<Ledger> other = entity(Ledger.class, spread.other());
        other.tell(new Note("tell"));
        pipe(other.ask(new Note("ask")), reply -> new Note("pipe"));
        pipe(other.once("key").ask(new Note("once")), reply -> new WhoAmI());
        pipeBlocking(() -> new Note("blocking as " + user()));
        timers().after("later", Duration.ofMillis(10), new Note("timer"));
        return persist()
                .thenSend(other, new Note("message"))
                .remind("later", Duration.ofMillis(20), new Note("reminder"))
                .thenRun(state -> other.tell(new Note("action")))
                .thenDone();
    }

    @Override
    protected State apply(State state, Noted event) {
        if (!RequestContext.current().isEmpty()) {
            throw new IllegalStateException("a replay would not have this context");
        }
        return new State(
                event.tenant(),
                Stream.concat(state.notes().stream(), Stream.of(event.text())).toList());
    }
}
