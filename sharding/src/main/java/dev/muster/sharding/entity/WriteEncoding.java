package dev.muster.sharding.entity;

import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.Rollout;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.storage.Storage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Encodes what an entity wants to write, so that nothing has been done when that is not possible. */
final class WriteEncoding {
    private WriteEncoding() {}

    /**
     * What writes the effect; null if it is no write.
     *
     * @param isFromCaller whether the input being handled is an ask or a tell
     * @throws NotYet when not all members could read what would be stored
     * @throws MustWait when stored messages have to be delivered first
     */
    static Storage.@Nullable Write of(
            Output effect,
            Hosting hosting,
            Storage storage,
            Storage.Instance instance,
            Watched watched,
            boolean isFromCaller) {
        TypeProtocol protocol = hosting.protocol();
        Rollout rollout = hosting.rollout();
        EntityBehavior behavior = instance.behavior();
        if (effect instanceof Output.Persist persist) {
            List<Object> events = rollout.asRead(protocol, persist.events());
            if (!events.equals(persist.events())) {
                behavior.correctEvents(events);
            }
            return storage.persist(events, () -> news(hosting, instance, watched, isFromCaller));
        }
        if (effect instanceof Output.Save save) {
            Object state = rollout.stateAsRead(protocol, save.state());
            if (!state.equals(save.state())) {
                behavior.correctState(state);
            }
            return storage.save(state, () -> all(hosting, instance, watched, isFromCaller));
        }
        if (effect instanceof Output.Remember) {
            return protocol.isDurable()
                    ? storage.save(behavior.state(), () -> all(hosting, instance, watched, isFromCaller))
                    : storage.persist(List.of(), () -> news(hosting, instance, watched, isFromCaller));
        }
        LedgerKeeper keeper = instance.keeper();
        if (effect instanceof Output.Forget && keeper != null) {
            keeper.requireErasable();
        }
        return null;
    }

    /** What else is to be remembered from this write on. */
    private static LedgerPart news(Hosting hosting, Storage.Instance instance, Watched watched, boolean isFromCaller) {
        EntityBehavior behavior = instance.behavior();
        String trace = watched.writes();
        if (!behavior.wanted().isEmpty()) {
            hosting.requireFence();
            trace = trace.isEmpty() || hosting.abilities().includeTraces() ? trace : TraceContext.NONE;
        }
        LedgerKeeper keeper = behavior.wanted().isEmpty() ? instance.keeper() : instance.keeping();
        if (keeper == null) {
            return LedgerPart.NOTHING;
        }
        ReleaseGate.checkRequests(hosting, behavior.wanted());
        LedgerPart part = keeper.begin(
                behavior, hosting.references().now(), hosting.abilities().includeMessages(), isFromCaller, trace);
        ReleaseGate.checkReply(hosting, part, keeper.repliesTo());
        return part;
    }

    /** The same with all that was remembered before. */
    private static LedgerPart all(Hosting hosting, Storage.Instance instance, Watched watched, boolean isFromCaller) {
        news(hosting, instance, watched, isFromCaller);
        LedgerKeeper keeper = instance.keeper();
        return keeper == null ? LedgerPart.NOTHING : keeper.allToBe();
    }
}
