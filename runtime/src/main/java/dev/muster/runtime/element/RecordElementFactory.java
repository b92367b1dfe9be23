package dev.muster.runtime.element;

import dev.muster.crdt.Element;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.element.ElementFactory;
import dev.muster.sharding.bridge.ValueCodec;
import java.util.Objects;

/** Encodes the elements of replicated data in the canonical form of the entity codec. Loaded as a service. */
public final class RecordElementFactory implements ElementFactory {
    @Override
    public <T> Element<T> create(Class<T> type) {
        ValueCodec<T> codec = new ValueCodec<>(type);
        return new Element<>(
                value -> codec.encodeCanonically(Objects.requireNonNull(value, "a replicated value must not be null")),
                bytes -> codec.decodeWhole(bytes, true, NotCaughtUp::new));
    }

    @Override
    public boolean encodesEqualValuesAlike(Class<?> type) {
        return new ValueCodec<>(type).encodesEqualValuesAlike();
    }
}
