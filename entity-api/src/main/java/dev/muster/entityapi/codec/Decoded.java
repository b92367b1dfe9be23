package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A decoded value, together with the decoder's report of where the bytes did not match its type. Another release may
 * have written them, so each reader has to decide what a partial value means for it.
 * Not modified after decoding.
 */
public final class Decoded {
    private final String storedName;
    private @Nullable Object value;
    private Map<Ignored, Integer> ignored = Map.of();
    private Set<Absent> absent = Set.of();
    private List<Object> messages = List.of();
    private @Nullable String change;

    /**
     * A component that the bytes have and the record lacks.
     *
     * @param owner the record's class, which tells namesakes apart
     * @param emptyValue the value if it is null, zero, false or empty, which may only stand for no value; null for any
     *     other value, and for one that has a {@linkplain PresenceMarks presence mark}
     */
    public record Ignored(
            Class<?> owner,
            UnreadComponent component,
            @Nullable JsonNode emptyValue) {
        public boolean isNull() {
            return emptyValue != null && emptyValue.isNull();
        }

        boolean isEmptyCollection() {
            return emptyValue != null && (emptyValue.isContainerNode() || emptyValue.isBinary());
        }

        public boolean hasValue() {
            return emptyValue == null;
        }
    }

    /** A component that the record has and the bytes lack, so that it has its default. */
    public record Absent(Class<?> owner, String recordName, String name, JavaType type) {}

    public Decoded(String storedName) {
        this.storedName = storedName;
    }

    /** Returns the report that a deserializer adds to, or null if the reader has not asked for one. */
    static @Nullable Decoded of(DeserializationContext context) {
        return (Decoded) context.getAttribute(Decoded.class);
    }

    /** Returns the value regardless of the report. It is null for a null reply, and for an event that an upcast drops. */
    @SuppressWarnings("NullAway") // Most callers read a value that cannot be null.
    public Object valueEvenIfPartial() {
        return value;
    }

    /**
     * Returns the value for a reader that may ignore components.
     *
     * @throws UnserializableMessage if a part was read as another value
     */
    public Object valueUnlessChanged() {
        if (change != null) {
            throw new UnserializableMessage(storedName + " cannot be decoded: " + change);
        }
        return valueEvenIfPartial();
    }

    public Set<Ignored> ignored() {
        return ignored.keySet();
    }

    /** Returns how many records had an ignored component. */
    public int countOf(Ignored part) {
        return ignored.getOrDefault(part, 0);
    }

    /** Returns how many records had an ignored component with this name. */
    public int countIgnored(String name) {
        return ignored.entrySet().stream()
                .filter(entry -> entry.getKey().component().name().equals(name))
                .mapToInt(Map.Entry::getValue)
                .sum();
    }

    /** Searches the Protobuf messages in the value, and returns each occurrence of a field or a constant that they lack. */
    public List<UnreadComponent> findUnknownFields() {
        List<UnreadComponent> unknown = new ArrayList<>();
        messages.forEach(message -> ProtobufDescriptors.findUnknown(message, unknown::add));
        return unknown;
    }

    public Set<Absent> absent() {
        return absent;
    }

    /** Returns the first ignored component that is not null and matches. */
    public Optional<UnreadComponent> findIgnored(Predicate<Ignored> condition) {
        return ignored.isEmpty()
                ? Optional.empty()
                : ignored().stream()
                        .filter(part -> !part.isNull() && condition.test(part))
                        .map(Ignored::component)
                        .findFirst();
    }

    /** Describes a part that was read as another value than it has in the bytes, without quoting it. */
    public Optional<String> change() {
        return Optional.ofNullable(change);
    }

    public Decoded withValue(@Nullable Object newValue) {
        value = newValue;
        return this;
    }

    void addIgnored(Class<?> owner, String recordName, String name, @Nullable JsonNode emptyValue) {
        ignored = ignored.isEmpty() ? new LinkedHashMap<>() : ignored;
        ignored.merge(
                new Ignored(owner, new UnreadComponent(storedName, recordName, name), emptyValue), 1, Integer::sum);
    }

    void addMessage(Object message) {
        messages = messages.isEmpty() ? new ArrayList<>(1) : messages;
        messages.add(message);
    }

    void addAbsent(Absent component) {
        absent = absent.isEmpty() ? new LinkedHashSet<>() : absent;
        absent.add(component);
    }

    public void addChange(String description) {
        change = change == null ? description : change;
    }
}
