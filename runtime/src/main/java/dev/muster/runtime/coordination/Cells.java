package dev.muster.runtime.coordination;

import dev.muster.sharding.Sharding;
import dev.muster.sharding.bridge.ValueCodec;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/** The cells of a cluster. Thread safe. */
public final class Cells {
    private final Sharding sharding;
    private final BooleanSupplier isNodeStopped;

    Cells(Sharding sharding, BooleanSupplier isNodeStopped) {
        this.sharding = sharding;
        this.isNodeStopped = isNodeStopped;
    }

    /**
     * A cell, which is empty until it is written. Asks nobody yet.
     *
     * @param name 1 to 200 characters
     * @param type anything that the state of an entity may be; put collections into a record
     * @throws IllegalArgumentException if the name or the type is not usable
     */
    public <T> Cell<T> get(String name, Class<T> type) {
        Objects.requireNonNull(type, "the type of a cell must not be null");
        return new Cell<>(
                sharding.entity(CellEntity.class, Coordination.requireValidName(name)),
                new ValueCodec<>(type),
                isNodeStopped);
    }
}
