package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.ChangeDetector;
import dev.muster.entityapi.codec.Component;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.SchemaDescriber;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.sharding.UnserializableMessage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Encodes and decodes all versions of one entity type's events, or of its state. Each version has a wire name, which
 * from version 2 on includes the number, as in {@code Added@2}. Every version can be decoded, and is converted to the
 * current one by the user's upcast. Legacy versions are written only as the result of a downcast.
 */
final class VersionedCodec {
    private final String entityTypeName;
    private final String kind;
    private final Map<String, Version> byName = new HashMap<>();
    private final Map<String, Integer> currentVersions = new LinkedHashMap<>();

    /**
     * One version of an event or state. The two codecs differ in their error messages: the encoder reports the
     * class, and the decoder reports the stored name.
     */
    private record Version(JavaType type, TypeCodec encoder, TypeCodec decoder, Function<Object, Object> upcast) {
        /** Returns what to pass to the encoder. */
        Object wrap(Object value) {
            return encoder.type().hasRawClass(EventEnvelope.class) ? new EventEnvelope<>(value) : value;
        }
    }

    /**
     * Creates an empty codec.
     *
     * @param kind {@code "event"} or {@code "state"}
     */
    VersionedCodec(String entityTypeName, String kind) {
        this.entityTypeName = entityTypeName;
        this.kind = kind;
    }

    void addCurrent(String baseName, JavaType type, BiFunction<JavaType, String, TypeCodec> encoder) {
        String description =
                isForEvents() ? WireNames.displayName(type.getRawClass()) : "the state of " + entityTypeName;
        add(baseName, type, stored -> encoder.apply(stored, description), UnaryOperator.identity());
        currentVersions.put(baseName, WireNames.versionOf(type.getRawClass()));
    }

    /** Registers a legacy version together with the upcast that converts it. */
    void addLegacy(String baseName, JavaType type, Function<Object, Object> upcast) {
        String description = "the earlier " + kind + " "
                + WireNames.versionedName(baseName, WireNames.versionOf(type.getRawClass()));
        add(baseName, type, stored -> TypeCodec.of(stored, description), upcast);
    }

    /** Verifies that every version below the current one can be decoded, because it may still be stored. */
    void requireAllVersionsReadable() {
        currentVersions.forEach((baseName, current) -> {
            for (int version = 1; version < current; version++) {
                if (!byName.containsKey(WireNames.versionedName(baseName, version))) {
                    throw new IllegalArgumentException(
                            entityTypeName + " cannot read version " + version + " of the " + kind + " " + baseName
                                    + ", which may be stored; add " + (isForEvents() ? "upcast" : "upcastState")
                                    + "(...) to the constructor, with the record of that version");
                }
            }
        });
    }

    EncodedValue encodeCurrent(String baseName, Object value) {
        return encodeCurrent(baseName, value, TypeCodec::encodeForStorage);
    }

    EncodedValue encodeCurrent(String baseName, Object value, BiFunction<TypeCodec, Object, Cbor> encoding) {
        String name = WireNames.versionedName(baseName, currentVersions.getOrDefault(baseName, 1));
        Version registered = byName.get(name);
        if (registered == null || !registered.type().getRawClass().isInstance(value)) {
            throw new UnserializableMessage(
                    entityTypeName + " has no " + kind + " " + value.getClass().getName());
        }
        return new EncodedValue(name, encoding.apply(registered.encoder(), registered.wrap(value)));
    }

    /** Returns the protocol lines of the types that all versions contain, or only the current ones. */
    List<String> describeContents(boolean includesLegacy) {
        return describeVersions(includesLegacy).comparableLines();
    }

    /** Returns the classes of all versions, and those that they contain. */
    Set<Class<?>> classes() {
        Set<Class<?>> classes = new HashSet<>(describeVersions(true).describedClasses());
        byName.values().forEach(version -> classes.add(version.type().getRawClass()));
        return classes;
    }

    private SchemaDescriber describeVersions(boolean includesLegacy) {
        SchemaDescriber describer = new SchemaDescriber(entityTypeName);
        byName.forEach((name, version) -> {
            String baseName = EntitySchema.stripVersion(name);
            if (!includesLegacy
                    && !name.equals(WireNames.versionedName(baseName, currentVersions.getOrDefault(baseName, 0)))) {
                return;
            }
            JavaType stored = version.encoder().type();
            String unused = isForEvents() && Component.isRecordLike(stored.getRawClass())
                    ? describer.describeComponents(stored, name)
                    : describer.describe(stored, name);
        });
        return describer;
    }

    /** Decodes a stored value as its own version, with the {@link ChangeDetector}. No upcast runs. */
    Decoded readExactly(EncodedValue stored) {
        Version registered = byName.get(stored.name());
        Decoded decoded = registered == null
                ? new Decoded(stored.name())
                : unwrap(registered.decoder().readExactly(stored.name(), stored.cbor()));
        if (decoded.valueEvenIfPartial() == null) {
            decoded.addChange(describe(stored.name()) + " cannot be read");
        }
        return decoded;
    }

    /** Decodes a value of a version that this release has, without upcasting it. */
    Decoded read(EncodedValue stored) {
        return unwrap(versionOf(stored).decoder().read(stored.name(), stored.cbor()));
    }

    private Version versionOf(EncodedValue stored) {
        Version registered = byName.get(stored.name());
        if (registered == null) {
            throw new UnserializableMessage(entityTypeName + " has no " + kind + " [" + stored.name() + "]");
        }
        return registered;
    }

    private static Decoded unwrap(Decoded decoded) {
        return decoded.valueEvenIfPartial() instanceof EventEnvelope<?> envelope
                ? decoded.withValue(envelope.value())
                : decoded;
    }

    boolean canDecode(String storedName) {
        return byName.containsKey(storedName);
    }

    boolean canDecode(Class<?> type) {
        return byName.values().stream().anyMatch(registered -> registered.type().getRawClass() == type);
    }

    /**
     * Encodes a value under the name and version that its class declares. Test kits use this to simulate data from an
     * earlier release.
     */
    EncodedValue encodeAsDeclaredVersion(String baseName, Object value) {
        String name = WireNames.versionedName(baseName, WireNames.versionOf(value.getClass()));
        Version registered = byName.get(name);
        if (registered == null) {
            throw new UnserializableMessage(entityTypeName + " reads no " + kind + " [" + name + "], only "
                    + byName.keySet().stream().sorted().toList() + "; give "
                    + WireNames.displayName(value.getClass())
                    + " the name and version under which it was stored, with @Wire");
        }
        boolean isRegisteredClass = registered.type().getRawClass().isInstance(value);
        JavaType type = isRegisteredClass
                ? registered.encoder().type()
                : WireCodec.typeFactory().constructType(value.getClass());
        return new EncodedValue(
                name,
                TypeCodec.of(type, "the " + kind + " [" + name + "]")
                        .encode(isRegisteredClass ? registered.wrap(value) : value));
    }

    /** Encodes the result of a downcast. */
    EncodedValue encodeLegacy(String baseName, Class<?> legacy, Object value) {
        String name = WireNames.versionedName(baseName, WireNames.versionOf(legacy));
        Version registered = byName.get(name);
        if (registered == null || !registered.type().getRawClass().isInstance(value)) {
            throw new UnserializableMessage(entityTypeName + " has no earlier " + kind + " "
                    + value.getClass().getName());
        }
        return new EncodedValue(name, registered.encoder().encodeForStorage(registered.wrap(value)));
    }

    /**
     * Decodes a value of any version and upcasts it to the current one. If the upcast of an event returns null, so is
     * the value, because applications drop obsolete events that way.
     *
     * @throws UnserializableMessage if decoding fails, or if the upcast of a state returns null, which would look like
     *     a state that was never stored
     */
    Decoded decodeAndUpcast(EncodedValue stored) {
        Decoded decoded = read(stored);
        try {
            return upcast(stored, decoded);
        } catch (UnsupportedOperationException changesItsInput) {
            return decodeModifiableAndUpcast(stored);
        }
    }

    /** Is like {@link #decodeAndUpcast}, for a copy of a state whose collections its receiver may modify. */
    Decoded decodeModifiableAndUpcast(EncodedValue stored) {
        return upcast(stored, unwrap(versionOf(stored).decoder().readModifiable(stored.name(), stored.cbor())));
    }

    private Decoded upcast(EncodedValue stored, Decoded decoded) {
        Version registered = Objects.requireNonNull(byName.get(stored.name()));
        Object value = decoded.valueEvenIfPartial();
        if (value == null) {
            throw new UnserializableMessage(describe(stored.name()) + " is null");
        }
        Object current = registered.upcast().apply(value);
        if (current == null && !isForEvents()) {
            throw new UnserializableMessage("the upcastState(...) from "
                    + WireNames.displayName(registered.type().getRawClass()) + " has returned null for "
                    + describe(stored.name()));
        }
        return decoded.withValue(current);
    }

    /** Returns whether decoding and upcasting {@code legacy} gives the value back that {@code current} encodes. */
    boolean restores(EncodedValue legacy, EncodedValue current) {
        Version registered = Objects.requireNonNull(byName.get(current.name()));
        Object restored = decodeAndUpcast(legacy).valueEvenIfPartial();
        return registered.type().getRawClass().isInstance(restored)
                && registered.encoder().encodesTo(registered.wrap(restored), current.cbor());
    }

    void forEachVersion(BiConsumer<String, JavaType> action) {
        byName.forEach((name, version) -> action.accept(name, version.type()));
    }

    boolean hasVersion(String name) {
        return byName.containsKey(name);
    }

    private String describe(String name) {
        return "the " + kind + " [" + name + "] of " + entityTypeName;
    }

    private boolean isForEvents() {
        return kind.equals("event");
    }

    private void add(
            String baseName, JavaType type, Function<JavaType, TypeCodec> encoder, Function<Object, Object> upcast) {
        JavaType stored = isForEvents() ? EventEnvelope.storedTypeOf(type) : type;
        String name = WireNames.versionedName(baseName, WireNames.versionOf(type.getRawClass()));
        Version registered = new Version(type, encoder.apply(stored), TypeCodec.of(stored, describe(name)), upcast);
        Version other = byName.putIfAbsent(name, registered);
        if (other != null && other.type().equals(type)) {
            throw new IllegalArgumentException(entityTypeName + " has an upcast for " + name + ", which is still its "
                    + kind + "; give the upcast a record that is no longer part of the " + kind + " type");
        } else if (other != null) {
            throw new IllegalArgumentException(entityTypeName + " has two " + kind + "s with the wire name " + name
                    + ": " + other.type().getRawClass().getName() + " and "
                    + type.getRawClass().getName() + "; give one of them a different name or version with @Wire");
        }
    }
}
