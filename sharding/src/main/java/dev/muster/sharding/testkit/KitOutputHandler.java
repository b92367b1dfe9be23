package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.behavior.BehaviorOutput;
import dev.muster.sharding.behavior.DeferredReplyQueue;
import dev.muster.sharding.behavior.DeliveryTracker;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.WriteBlockedException;
import dev.muster.sharding.observation.TraceContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the outputs that the entity in an {@link EntityKit} has produced for one input, and records the result: the
 * reply, rejection or failure, and the events that were written.
 */
final class KitOutputHandler implements BehaviorOutput.Handler {
    final List<Object> writtenEvents = new ArrayList<>();

    @Nullable
    Object reply;

    @Nullable
    String rejection;

    @Nullable
    DeferredReplyQueue deferredReplies;

    @Nullable
    Throwable failure;

    /** The reason why the write could not start because the outbox is full, and otherwise null. */
    @Nullable
    String blockedReason;

    boolean isFromCaller;
    boolean isErased;
    boolean hasWritten;

    private final KitHost<?> host;
    private final EntityBehavior behavior;
    private final KitStore store;
    private final DeliveryTracker deliveryTracker;
    private final KitScheduler scheduler;

    KitOutputHandler(
            KitHost<?> host,
            EntityBehavior behavior,
            KitStore store,
            DeliveryTracker deliveryTracker,
            KitScheduler scheduler) {
        this.host = host;
        this.behavior = behavior;
        this.store = store;
        this.deliveryTracker = deliveryTracker;
        this.scheduler = scheduler;
    }

    KitOutputHandler applyOutputs(List<BehaviorOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
        return this;
    }

    @Override
    public void onReply(BehaviorOutput.Reply output) {
        reply = output.value();
    }

    @Override
    public void onReject(BehaviorOutput.Reject output) {
        rejection = output.reason();
    }

    @Override
    public void onDeferReply(BehaviorOutput.DeferReply output) {
        deferredReplies = output.replies();
    }

    @Override
    public void onFail(BehaviorOutput.Fail output) {
        failure = output.cause();
    }

    @Override
    public void onPersist(BehaviorOutput.Persist output) {
        encodeAndCommit(() -> {
            Supplier<List<Object>> append = store.prepareEvents(output.events());
            return () -> writtenEvents.addAll(append.get());
        });
    }

    @Override
    public void onSave(BehaviorOutput.Save output) {
        encodeAndCommit(() -> store.prepareState(output.state()));
    }

    @Override
    public void onStoreDeliveryState(BehaviorOutput.StoreDeliveryState output) {
        encodeAndCommit(() -> () -> {});
    }

    private void encodeAndCommit(Supplier<Runnable> prepareCommit) {
        try {
            Runnable commit = prepareCommit.get();
            deliveryTracker.prepareWrite(behavior, scheduler.now(), true, isFromCaller, TraceContext.NONE);
            commit.run();
        } catch (WriteBlockedException wait) {
            behavior.discardPendingWrite();
            blockedReason = wait.getMessage();
            return;
        } catch (DeliveryTracker.WriteAbortedException failed) {
            failure = failed.failure();
            return;
        } catch (Throwable thrown) { // Encoding runs user code, such as record accessors, which may throw anything.
            failure = thrown;
            return;
        }
        deliveryTracker.onWriteCommitted();
        applyOutputs(behavior.onWriteCommitted());
        hasWritten = true;
    }

    @Override
    public void onErase(BehaviorOutput.Erase output) {
        store.clear();
        deliveryTracker.clear();
        isErased = true;
        applyOutputs(behavior.onWriteCommitted());
        host.onErased();
    }

    @Override
    public void onSchedule(BehaviorOutput.Schedule output) {
        scheduler.scheduleOnce(output.key(), output.delay(), () -> host.onTimerFired(output.request()));
    }

    @Override
    public void onRepeat(BehaviorOutput.Repeat output) {
        scheduler.scheduleRepeating(output.key(), output.period(), () -> host.onTimerFired(output.request()));
    }

    @Override
    public void onCancel(BehaviorOutput.Cancel output) {
        scheduler.cancel(output.key());
        host.resetIdleTimer();
    }

    @Override
    public void onSend(BehaviorOutput.Send output) {
        output.message().run();
    }

    @Override
    public void onPipe(BehaviorOutput.Pipe output) {
        output.source().accept(host.openPipe());
    }
}
