package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LateReplies;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.observation.TraceContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Carries out what the entity in an {@link EntityKit} has decided for one input, and keeps what came of it. */
final class KitRun implements Output.Handler {
    final List<Object> written = new ArrayList<>();

    @Nullable
    Object reply;

    @Nullable
    String rejection;

    @Nullable
    LateReplies later;

    @Nullable
    Throwable failure;

    /** Why the write could not start, if the outbox is full. */
    @Nullable
    String blocked;

    boolean isFromCaller;
    boolean isForgotten;
    boolean hasWritten;

    private final KitHost<?> host;
    private final EntityBehavior behavior;
    private final KitStore store;
    private final LedgerKeeper keeper;
    private final KitTime time;

    KitRun(KitHost<?> host, EntityBehavior behavior, KitStore store, LedgerKeeper keeper, KitTime time) {
        this.host = host;
        this.behavior = behavior;
        this.store = store;
        this.keeper = keeper;
        this.time = time;
    }

    KitRun carryOut(List<Output> outputs) {
        outputs.forEach(output -> output.handledBy(this));
        return this;
    }

    @Override
    public void reply(Output.Reply output) {
        reply = output.value();
    }

    @Override
    public void reject(Output.Reject output) {
        rejection = output.reason();
    }

    @Override
    public void later(Output.Later output) {
        later = output.replies();
    }

    @Override
    public void fail(Output.Fail output) {
        failure = output.cause();
    }

    @Override
    public void persist(Output.Persist output) {
        write(() -> {
            Supplier<List<Object>> append = store.prepareEvents(output.events());
            return () -> written.addAll(append.get());
        });
    }

    @Override
    public void save(Output.Save output) {
        write(() -> store.prepareState(output.state()));
    }

    @Override
    public void remember(Output.Remember output) {
        write(() -> () -> {});
    }

    private void write(Supplier<Runnable> encoding) {
        try {
            Runnable commit = encoding.get();
            keeper.begin(behavior, time.now(), true, isFromCaller, TraceContext.NONE);
            commit.run();
        } catch (MustWait wait) {
            behavior.withdraw();
            blocked = wait.getMessage();
            return;
        } catch (LedgerKeeper.AnswerFailed failed) {
            failure = failed.failure();
            return;
        } catch (Throwable thrown) { // Encoding runs user code.
            failure = thrown;
            return;
        }
        keeper.written();
        carryOut(behavior.written());
        hasWritten = true;
    }

    @Override
    public void forget(Output.Forget output) {
        store.clear();
        keeper.clear();
        isForgotten = true;
        carryOut(behavior.written());
        host.erased();
    }

    @Override
    public void schedule(Output.Schedule output) {
        time.after(output.key(), output.delay(), () -> host.fire(output.request()));
    }

    @Override
    public void repeat(Output.Repeat output) {
        time.every(output.key(), output.period(), () -> host.fire(output.request()));
    }

    @Override
    public void cancel(Output.Cancel output) {
        time.cancel(output.key());
        host.used();
    }

    @Override
    public void send(Output.Send output) {
        output.message().run();
    }

    @Override
    public void pipe(Output.Pipe output) {
        output.source().accept(host.openPipe());
    }
}
