package dev.muster.sharding.core.storage;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.core.behavior.StateGuard;
import dev.muster.sharding.foundation.codec.StateStructure;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the committed state of an event-sourced entity from one write to the next, if that state can be changed in place.
 * Not thread safe.
 */
final class EventStateGuard implements StateGuard {
    private static final Logger LOG = OneLineLogger.of(EventStateGuard.class);

    /** The time of a write or a rejection must not grow with the state, so a larger one is not guarded from handlers. */
    private static final int MAX_BYTES = 16 << 10;

    private static final ClassValue<AtomicBoolean> HAS_WARNED = new ClassValue<>() {
        @Override
        protected AtomicBoolean computeValue(Class<?> type) {
            return new AtomicBoolean();
        }
    };

    private final TypeProtocol protocol;
    private @Nullable StateBackup backup;

    /** Why {@code apply} cannot be undone for the write that is being prepared, if so. */
    private @Nullable UnserializableMessage obstacle;

    private boolean isInspected;
    private boolean isTooLarge;

    EventStateGuard(TypeProtocol protocol) {
        this.protocol = protocol;
    }

    @Override
    public void beforeUse(Object state, boolean isActivating) {
        if (isActivating || isInspected || isTooLarge) {
            return;
        }
        isInspected = true;
        StateStructure structure = StateStructure.of(state, true);
        if (structure.isMutable()) {
            StateBackup taken = StateBackup.of(protocol, state, structure.hasOnlyValues() ? null : structure);
            isTooLarge = taken == null || taken.committed().cbor().size() > MAX_BYTES;
            backup = isTooLarge ? null : taken;
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An unchanged state keeps its identity.
    public Object committedState(Object current) {
        Object committed = undo(current);
        if (committed != current && !HAS_WARNED.get(protocol.entityClass()).getAndSet(true)) {
            LOG.warn(
                    "A handler of [{}] has changed its state outside apply. That was undone, but cannot be once the state"
                            + " exceeds [{}] bytes. Validate a copy, and change the state only in apply.",
                    protocol.name(),
                    MAX_BYTES);
        }
        return committed;
    }

    /** Is called before events are applied for a write that may still be discarded. */
    void beforeApply(Object state) {
        try {
            StateBackup checked = new StateBackup(protocol, protocol.encodeState(state), null);
            backup = backup == null ? checked : backup;
        } catch (UnserializableMessage unserializable) { // Such an entity works without snapshots.
            obstacle = unserializable;
        }
    }

    Object undo(Object current) {
        if (obstacle != null) {
            throw obstacle;
        }
        return backup == null ? current : backup.restore(current);
    }

    void onWriteAccepted() {
        backup = null;
        obstacle = null;
        isInspected = false;
    }
}
