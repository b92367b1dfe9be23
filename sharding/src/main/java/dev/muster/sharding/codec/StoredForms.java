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
final class StoredForms {
    private final String owner;
    private final String kind;
    private final Map<String, Form> byName = new HashMap<>();
    private final Map<String, Integer> versions = new LinkedHashMap<>();

    /** The two codecs differ in their failures: who writes knows the class, who reads knows the stored name. */
    private record Form(TypeCodec writing, TypeCodec reading, Function<Object, Object> upcast) {
        JavaType type() {
            return writing.type();
        }
    }

    /**
     * For an entity type.
     *
     * @param kind event or state
     */
    StoredForms(String owner, String kind) {
        this.owner = owner;
        this.kind = kind;
    }

    /** The name of a form. */
    static String name(String plain, int version) {
        return version == 1 ? plain : plain + "@" + version;
    }

    /** Adds a form that is written. */
    void addPresent(String plain, JavaType type) {
        String what = isOfEvents() ? WireNames.readable(type.getRawClass()) : "the state of " + owner;
        add(plain, new TypeCodec(type, what), UnaryOperator.identity());
        versions.put(plain, WireNames.version(type.getRawClass()));
    }

    /** Adds a form that is only read. */
    void addEarlier(String plain, JavaType type, Function<Object, Object> upcast) {
        String what = "the earlier " + kind + " " + name(plain, WireNames.version(type.getRawClass()));
        add(plain, new TypeCodec(type, what), upcast);
    }

    /** Refuses a present form with an earlier version that cannot be read. */
    void requireAllVersions() {
        versions.forEach((plain, present) -> {
            for (int version = 1; version < present; version++) {
                if (!byName.containsKey(name(plain, version))) {
                    throw new IllegalArgumentException(owner + " cannot read version " + version + " of the " + kind
                            + " "
                            + plain + ", which may be stored; add " + (isOfEvents() ? "upcast" : "upcastState")
                            + "(...) for it to the constructor, from the record of that time");
                }
            }
        });
    }

    /** Encodes a thing of a present form. */
    Encoded encoded(String plain, Object value) {
        String name = name(plain, versions.getOrDefault(plain, 1));
        Form form = byName.get(name);
        if (form == null || !form.type().getRawClass().isInstance(value)) {
            throw new UnserializableMessage(
                    owner + " has no " + kind + " " + value.getClass().getName());
        }
        return new Encoded(name, form.writing().encode(value));
    }

    /** Whether things of that class are read. */
    boolean reads(Class<?> type) {
        return byName.values().stream().anyMatch(form -> form.type().getRawClass() == type);
    }

    /** Encodes a thing as a release has stored it in which its class was what it is here. */
    Encoded encodedAsStored(String plain, Object value) {
        String name = name(plain, WireNames.version(value.getClass()));
        Form form = byName.get(name);
        if (form == null) {
            throw new UnserializableMessage(owner + " reads no " + kind + " [" + name + "], only "
                    + byName.keySet().stream().sorted().toList() + "; give "
                    + WireNames.readable(value.getClass())
                    + " the name and version under which it was stored, with @Wire");
        }
        boolean isOfForm = form.type().getRawClass().isInstance(value);
        JavaType type = isOfForm ? form.type() : WireCodec.types().constructType(value.getClass());
        return new Encoded(name, new TypeCodec(type, "the " + kind + " [" + name + "]").encode(value));
    }

    /** Encodes a thing of an earlier form, which only an earlier release writes otherwise. */
    Encoded encodedEarlier(String plain, Object value) {
        String name = name(plain, WireNames.version(value.getClass()));
        Form form = byName.get(name);
        if (form == null || !form.type().getRawClass().isInstance(value)) {
            throw new UnserializableMessage(
                    owner + " has no earlier " + kind + " " + value.getClass().getName());
        }
        return new Encoded(name, form.writing().encode(value));
    }

    /**
     * Decodes a thing of any form, into its present one. The null of an event's upcast is handed on, as programs drop obsolete events so.
     *
     * @throws UnserializableMessage also when a state's upcast gives null, which would pass for a state that was never stored
     */
    Object decoded(Encoded stored) {
        Form form = byName.get(stored.name());
        if (form == null) {
            throw new UnserializableMessage(owner + " has no " + kind + " [" + stored.name() + "]");
        }
        Object value = form.reading().decode(stored.cbor());
        if (value == null) {
            throw new UnserializableMessage(label(stored.name()) + " is null");
        }
        Object present = form.upcast().apply(value);
        if (present == null && !isOfEvents()) {
            throw new UnserializableMessage("the upcastState(...) from "
                    + WireNames.readable(form.type().getRawClass()) + " has returned null for " + label(stored.name()));
        }
        return present;
    }

    /** Whether a stored name is that of the present form of {@code plain}. */
    boolean isPresent(String plain, String stored) {
        return name(plain, versions.getOrDefault(plain, 1)).equals(stored);
    }

    /** The type that a form is read as; null if no form has the name. */
    @Nullable
    JavaType typeOf(String name) {
        Form form = byName.get(name);
        return form == null ? null : form.type();
    }

    private String label(String name) {
        return "the " + kind + " [" + name + "] of " + owner;
    }

    private boolean isOfEvents() {
        return kind.equals("event");
    }

    private void add(String plain, TypeCodec writing, Function<Object, Object> upcast) {
        JavaType type = writing.type();
        String name = name(plain, WireNames.version(type.getRawClass()));
        Form form = new Form(writing, new TypeCodec(type, label(name)), upcast);
        Form other = byName.putIfAbsent(name, form);
        if (other != null) {
            throw new IllegalArgumentException(owner + " has two " + kind + "s with the wire name " + name + ": "
                    + other.type().getRawClass().getName() + " and "
                    + type.getRawClass().getName()
                    + "; give one of them another, or another version, with @Wire");
        }
    }
}
