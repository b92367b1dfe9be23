package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Interpreter.Ledger;
import dev.muster.runtime.generator.Interpreter.Mark;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletionStage;

/** A generated durable entity. Its {@link Interpreter} decides what it does. */
final class Stateful extends DurableEntity<Stateful, Ledger> {
    private final Interpreter interpreter;

    /** A request for which the sender has no reply or rejection handler. */
    @SuppressWarnings("ArrayRecordComponent") // The padding is never compared.
    public record Run(int input, byte[] padding) implements Request<Stateful, Integer>, Interpreter.InputRequest {
        @Override
        public String toString() {
            return "input " + input;
        }
    }

    /** An outbox message for which the sender has both. */
    @SuppressWarnings("ArrayRecordComponent") // The padding is never compared.
    public record Call(int input, byte[] padding) implements Request<Stateful, Integer>, Interpreter.InputRequest {
        @Override
        public String toString() {
            return "input " + input;
        }
    }

    /** A query that checks the entity. It needs its own class, because a full outbox blocks requests by their class. */
    public record Read(int input) implements Request<Stateful, Integer>, Interpreter.InputRequest {
        @Override
        public String toString() {
            return "input " + input;
        }
    }

    Stateful(Model model, WorkflowModel workflows) {
        super(new Ledger(new ArrayList<>()));
        interpreter = new Interpreter(model, workflows, new Access());
        on(Run.class, interpreter::onRequest);
        on(Call.class, interpreter::onRequest);
        onQuery(Read.class, interpreter::onRequest);

        onReply(Journaled.Call.class, interpreter::onReply);
        onReply(Stateful.Call.class, interpreter::onReply);
        onRejected(Journaled.Call.class, interpreter::onRejected);
        onRejected(Stateful.Call.class, interpreter::onRejected);
    }

    static Run run(Input input) {
        return new Run(input.number, Interpreter.NO_PADDING);
    }

    @Override
    protected void onActivate() {
        interpreter.onActivate();
    }

    private final class Access implements Interpreter.Host {
        @Override
        public Address address() {
            return new Address(false, id());
        }

        @Override
        public Ledger ledger() {
            return state();
        }

        @Override
        public Persisted<Ledger> write(Mark mark, int events) {
            return save(interpreter.apply(state(), mark));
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
            pipe(result, Stateful::run);
        }
    }
}
