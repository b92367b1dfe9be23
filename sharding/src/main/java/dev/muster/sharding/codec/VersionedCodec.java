package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.UnserializableMessage;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The forms in which an entity type stores its events, or its state. Each has a name; from the second version on that stands behind it, as in
 * {@code Added@2}. All are read, and brought into the present form by the user's functions; only present ones are written.
 */
final class VersionedCodec {
    private final String entityTypeName;
    private final String kind;
    private final Map<String, Version> byName = new HashMap<>();
    private final Map<String, Integer> currentVersions = new LinkedHashMap<>();

    /** The two codecs differ in their failures: who writes knows the class, who reads knows the stored name. */
    private record Version(TypeCodec encoder, TypeCodec decoder, Function<Object, Object> upcast) {
        JavaType type() {
            return encoder.type();
        }
    }

    /**
     * For an entity type.
     *
     * @param kind event or state
     */
    VersionedCodec(String entityTypeName, String kind) {
        this.entityTypeName = entityTypeName;
        this.kind = kind;
    }

    /** The name of a form. */
    static String versionedName(String baseName, int version) {
        return version == 1 ? baseName : baseName + "@" + version;
    }

    /** Adds a form that is written. */
    void addCurrent(String baseName, JavaType type) {
        String description =
                isForEvents() ? WireNames.displayName(type.getRawClass()) : "the state of " + entityTypeName;
        add(baseName, new TypeCodec(type, description), UnaryOperator.identity());
        currentVersions.put(baseName, WireNames.versionOf(type.getRawClass()));
    }

    /** Adds a form that is only read. */
    void addLegacy(String baseName, JavaType type, Function<Object, Object> upcast) {
        String description =
                "the earlier " + kind + " " + versionedName(baseName, WireNames.versionOf(type.getRawClass()));
        add(baseName, new TypeCodec(type, description), upcast);
    }

    /** Refuses a present form with an earlier version that cannot be read. */
    void requireAllVersionsReadable() {
        currentVersions.forEach((baseName, current) -> {
            for (int version = 1; version < current; version++) {
                if (!byName.containsKey(versionedName(baseName, version))) {
                    throw new IllegalArgumentException(
                            entityTypeName + " cannot read version " + version + " of the " + kind + " " + baseName
                                    + ", which may be stored; add " + (isForEvents() ? "upcast" : "upcastState")
                                    + "(...) to the constructor, with the record of that version");
                }
            }
        });
    }

    /** Encodes a thing of a present form. */
    EncodedValue encodeCurrent(String baseName, Object value) {
        String name = versionedName(baseName, currentVersions.getOrDefault(baseName, 1));
        Version registered = byName.get(name);
        if (registered == null || !registered.type().getRawClass().isInstance(value)) {
            throw new UnserializableMessage(
                    entityTypeName + " has no " + kind + " " + value.getClass().getName());
        }
        return new EncodedValue(name, registered.encoder().encode(value));
    }

    /** Whether things of that class are read. */
    boolean canDecode(Class<?> type) {
        return byName.values().stream().anyMatch(registered -> registered.type().getRawClass() == type);
    }

    /** Encodes a thing as a release has stored it in which its class was what it is here. */
    EncodedValue encodeAsDeclaredVersion(String baseName, Object value) {
        String name = versionedName(baseName, WireNames.versionOf(value.getClass()));
        Version registered = byName.get(name);
        if (registered == null) {
            throw new UnserializableMessage(entityTypeName + " reads no " + kind + " [" + name + "], only "
                    + byName.keySet().stream().sorted().toList() + "; give "
                    + WireNames.displayName(value.getClass())
                    + " the name and version under which it was stored, with @Wire");
        }
        boolean isRegisteredClass = registered.type().getRawClass().isInstance(value);
        JavaType type =
                isRegisteredClass ? registered.type() : WireCodec.typeFactory().constructType(value.getClass());
        return new EncodedValue(name, new TypeCodec(type, "the " + kind + " [" + name + "]").encode(value));
    }

    /** Encodes a thing of an earlier form, which only an earlier release writes otherwise. */
    EncodedValue encodeLegacy(String baseName, Object value) {
        String name = versionedName(baseName, WireNames.versionOf(value.getClass()));
        Version registered = byName.get(name);
        if (registered == null || !registered.type().getRawClass().isInstance(value)) {
            throw new UnserializableMessage(entityTypeName + " has no earlier " + kind + " "
                    + value.getClass().getName());
        }
        return new EncodedValue(name, registered.encoder().encode(value));
    }

    /**
     * Decodes a thing of any form, into its present one. The null of an event's upcast is handed on, as programs drop obsolete events so.
     *
     * @throws UnserializableMessage also when a state's upcast gives null, which would pass for a state that was never stored
     */
    Object decodeAndUpcast(EncodedValue stored) {
        Version registered = byName.get(stored.name());
        if (registered == null) {
            throw new UnserializableMessage(entityTypeName + " has no " + kind + " [" + stored.name() + "]");
        }
        Object value = registered.decoder().decode(stored.cbor());
        if (value == null) {
            throw new UnserializableMessage(describe(stored.name()) + " is null");
        }
        Object current = registered.upcast().apply(value);
        if (current == null && !isForEvents()) {
            throw new UnserializableMessage("the upcastState(...) from "
                    + WireNames.displayName(registered.type().getRawClass()) + " has returned null for "
                    + describe(stored.name()));
        }
        return current;
    }

    /** Whether a stored name is that of the present form of {@code baseName}. */
    boolean isCurrentVersion(String baseName, String storedName) {
        return versionedName(baseName, currentVersions.getOrDefault(baseName, 1))
                .equals(storedName);
    }

    /** The type that a form is read as; null if no form has the name. */
    @Nullable
    JavaType typeOf(String name) {
        Version registered = byName.get(name);
        return registered == null ? null : registered.type();
    }

    private String describe(String name) {
        return "the " + kind + " [" + name + "] of " + entityTypeName;
    }

    private boolean isForEvents() {
        return kind.equals("event");
    }

    private void add(String baseName, TypeCodec encoder, Function<Object, Object> upcast) {
        JavaType type = encoder.type();
        String name = versionedName(baseName, WireNames.versionOf(type.getRawClass()));
        Version registered = new Version(encoder, new TypeCodec(type, describe(name)), upcast);
        Version other = byName.putIfAbsent(name, registered);
        if (other != null) {
            throw new IllegalArgumentException(entityTypeName + " has two " + kind + "s with the wire name " + name
                    + ": " + other.type().getRawClass().getName() + " and "
                    + type.getRawClass().getName() + "; give one of them a different name or version with @Wire");
        }
    }
}
