package dev.muster.runtime.element;

import dev.muster.crdt.Element;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.element.ElementFactory;
import dev.muster.sharding.bridge.ValueCodec;
import java.util.Objects;
import java.util.function.Predicate;

/** Encodes the elements of replicated data with the entity codec. Loaded as a service. */
public final class RecordElementFactory implements ElementFactory {
    @Override
    public <T> Element<T> create(Class<T> type) {
        ValueCodec<T> codec = new ValueCodec<>(type);
        return new Element<>(
                value -> codec.encodeElement(requireValue(value)),
                bytes -> codec.decodeElement(bytes, NotCaughtUp::new));
    }

    @Override
    public <T> Element<T> createForRegisters(Class<T> type) {
        ValueCodec<T> codec = new ValueCodec<>(type);
        return new Element<>(
                value -> codec.encodeShared(requireValue(value)),
                bytes -> codec.decodeRegister(bytes, NotCaughtUp::new));
    }

    private static <T> T requireValue(T value) {
        return Objects.requireNonNull(value, "a replicated value must not be null");
    }

    @Override
    public boolean hasOwnEquality(Class<?> type) {
        return new ValueCodec<>(type).hasOwnEquality();
    }

    @Override
    public Predicate<byte[]> createAliasTest(Class<?> type) {
        return new ValueCodec<>(type).createAliasTest();
    }
}
