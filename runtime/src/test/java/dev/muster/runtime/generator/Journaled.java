package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Interpreter.Ledger;
import dev.muster.runtime.generator.Interpreter.Mark;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.concurrent.CompletionStage;

/** A generated event-sourced entity. Its {@link Interpreter} decides what it does. */
final class Journaled extends EventSourcedEntity<Journaled, Ledger, Mark> {
    private final Interpreter interpreter;

    /** A request for which the sender has no reply or rejection handler. */
    @SuppressWarnings("ArrayRecordComponent") // The padding is never compared.
    public record Run(int input, byte[] padding) implements Request<Journaled, Integer>, Interpreter.InputRequest {
        @Override
        public String toString() {
            return "input " + input;
        }
    }

    /** An outbox message for which the sender has both. */
    @SuppressWarnings("ArrayRecordComponent") // The padding is never compared.
    public record Call(int input, byte[] padding) implements Request<Journaled, Integer>, Interpreter.InputRequest {
        @Override
        public String toString() {
            return "input " + input;
        }
    }

    /** A query that checks the entity. It needs its own class, because a full outbox blocks requests by their class. */
    public record Read(int input) implements Request<Journaled, Integer>, Interpreter.InputRequest {
        @Override
        public String toString() {
            return "input " + input;
        }
    }

    Journaled(Model model, WorkflowModel workflows, int version) {
        super(new Ledger(new ArrayList<>()));
        interpreter = new Interpreter(model, workflows, new Access());
        on(Run.class, interpreter::onRequest);
        on(Call.class, interpreter::onRequest);
        onQuery(Read.class, interpreter::onRequest);

        onReply(Journaled.Call.class, interpreter::onReply);
        onReply(Stateful.Call.class, interpreter::onReply);
        onRejected(Journaled.Call.class, interpreter::onRejected);
        onRejected(Stateful.Call.class, interpreter::onRejected);
        applyVersion(version);
    }

    static Run run(Input input) {
        return new Run(input.number, Interpreter.NO_PADDING);
    }

    @Override
    protected Ledger apply(Ledger ledger, Mark mark) {
        return interpreter.apply(ledger, mark);
    }

    @Override
    protected void onActivate() {
        interpreter.onActivate();
    }

    private final class Access implements Interpreter.Host {
        @Override
        public Address address() {
            return new Address(true, id());
        }

        @Override
        public Ledger ledger() {
            return state();
        }

        @Override
        public Persisted<Ledger> write(Mark mark, int events) {
            return persist(Collections.nCopies(events, mark).toArray(Mark[]::new));
        }

        @Override
        public Persisted<Ledger> erase() {
            return forget();
        }

        @Override
        public <R> Effect<R> answer(R value) {
            return reply(value);
        }

        @Override
        public <R> Effect<R> refuse(String reason) {
            return reject(reason);
        }

        @Override
        public Effect<Integer> defer(Waiting<Integer> waiting) {
            return replyLater(waiting);
        }

        @Override
        public <E extends Entity<E>> EntityRef<E> reference(Class<E> type, String id) {
            return entity(type, id);
        }

        @Override
        public Request<?, ?> requestFor(Input input) {
            return run(input);
        }

        @Override
        public void startTimer(Input input, Duration delay) {
            timers().after("timer " + input.number, delay, run(input));
        }

        @Override
        public void startPipe(CompletionStage<Input> result) {
            pipe(result, Journaled::run);
        }
    }
}
