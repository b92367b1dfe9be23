package dev.muster.runtime.coordination;

import dev.muster.sharding.bridge.ValueCodec;
import java.util.Objects;

/**
 * Provides the cluster's compare-and-set cells by name. Get it from {@code Node.cells()}, which requires
 * {@code coordination()} on the node's builder. See {@link Cell} for an example. Thread safe.
 */
public final class Cells {
    private final CoordinationHost host;

    Cells(CoordinationHost host) {
        this.host = host;
    }

    /**
     * Returns a handle to the cell with the given name. This is a local operation. A cell is empty until it is first
     * written, and its first value fixes its type.
     *
     * @param name the cell's name, of 1 to 200 characters
     * @param type the class of the value, which can be anything that an entity can store as its state. Wrap a
     *     collection in a record
     * @throws IllegalArgumentException if the name is invalid or the type cannot be stored
     */
    public <T> Cell<T> get(String name, Class<T> type) {
        Objects.requireNonNull(type, "the type of a cell must not be null");
        return new Cell<>(
                host.entity(CellEntity.class, Coordination.requireValidName(name)), new ValueCodec<>(type), host);
    }
}
