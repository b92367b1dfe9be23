package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides how each internal field of the beans in one value is stored. A trial encodes the value without those fields
 * and decodes it, which shows what the constructors and setters reproduce. The trial is repeated if a field that must be
 * stored can contain further beans. An attribute of the writer, and of the trial's reader. Not thread safe.
 */
final class FieldPlacements {
    /** If the instances of a class differ, the later constant applies to all of them. */
    enum Placement {
        /** Reproduced, but possibly from the clock or the current user. */
        NOTE,
        /** Reproduced, and a stored copy would be wrong: a hash code, or references to other beans of the value. */
        OMITTED,
        COMPONENT
    }

    private final Map<Component, Placement> placements = new HashMap<>();
    /** The beans of a trial in the order of their encoding, which pairs them even if a setter reorders them. */
    private final List<Object> originals = new ArrayList<>();

    private final List<@Nullable Object> copies = new ArrayList<>();
    private boolean isTrial = true;
    private boolean hasOmitted;
    private boolean isInNote;

    private FieldPlacements() {}

    static byte[] encode(ObjectWriter writer, ObjectReader reader, @Nullable Object root) throws IOException {
        FieldPlacements fields = new FieldPlacements();
        ObjectWriter placing = writer.withAttribute(FieldPlacements.class, fields);
        do {
            fields.originals.clear();
            fields.copies.clear();
            fields.hasOmitted = false;
            byte[] bytes = placing.writeValueAsBytes(root);
            if (!fields.hasOmitted) {
                return bytes;
            }
            try {
                reader.withAttribute(FieldPlacements.class, fields).readValue(bytes);
            } catch (IOException | RuntimeException ignored) {
                // A builder needs an internal field. The beans without a copy store all of theirs.
            }
        } while (fields.placeAll());
        fields.isTrial = false;
        return placing.writeValueAsBytes(root);
    }

    void addOriginal(Object bean) {
        originals.add(bean);
    }

    /** Returns the position for a bean whose decoding has begun. */
    int reserveCopy() {
        copies.add(null);
        return copies.size() - 1;
    }

    void setCopy(int position, Object bean) {
        copies.set(position, bean);
    }

    void setInNote(boolean isInNote) {
        this.isInNote = isInNote;
    }

    Placement placementOf(Component field) {
        Placement placement = placements.get(field);
        if (isTrial && placement != Placement.COMPONENT) {
            hasOmitted = true;
            return Placement.OMITTED;
        }
        return placement == null || (isInNote && placement == Placement.NOTE) ? Placement.COMPONENT : placement;
    }

    /** Returns whether another trial is needed. */
    private boolean placeAll() {
        IdentityHashMap<Object, Object> pairs = new IdentityHashMap<>();
        for (int index = 0; index < Math.min(originals.size(), copies.size()); index++) {
            Object copy = copies.get(index);
            if (copy != null && originals.get(index).getClass().isInstance(copy)) {
                pairs.put(originals.get(index), copy);
            }
        }
        BiPredicate<@Nullable Object, @Nullable Object> isSame = FieldComparison.assumingSame(pairs);
        // The setter of a stored field may reproduce the others, as with an index over a hidden list.
        return placeAll(pairs, isSame, false) || placeAll(pairs, isSame, true);
    }

    private boolean placeAll(
            IdentityHashMap<Object, Object> pairs,
            BiPredicate<@Nullable Object, @Nullable Object> isSame,
            boolean lacksSetter) {
        boolean reachesMoreBeans = false;
        for (Object bean : originals) {
            BeanClass type = BeanClass.of(bean.getClass());
            for (int index = 0; index < type.components().size(); index++) {
                Component field = type.components().get(index);
                if (type.isInternal(index)
                        && type.lacksSetter(index) == lacksSetter
                        && type.hasDefault(index)
                        && placements.get(field) != Placement.COMPONENT) {
                    Placement placement = place(field, bean, pairs, isSame);
                    placements.merge(field, placement, (one, other) -> one.compareTo(other) < 0 ? other : one);
                    reachesMoreBeans |= placement == Placement.COMPONENT && !SchemaDescriber.isScalar(field.type());
                }
            }
        }
        return reachesMoreBeans;
    }

    private static Placement place(
            Component field,
            Object bean,
            IdentityHashMap<Object, Object> pairs,
            BiPredicate<@Nullable Object, @Nullable Object> isSame) {
        Object copy = pairs.get(bean);
        if (copy == null) {
            return Placement.COMPONENT;
        }
        Object value = field.readValue(bean);
        // The name is checked first, because hashCode() need not terminate for a bean with a back reference.
        boolean isHashCode = value instanceof Integer number
                && field.name().toLowerCase(Locale.ROOT).contains("hash")
                && number != 0
                && hasHashCode(copy, number);
        if (!isSame.test(value, field.readValue(copy))) {
            return Placement.COMPONENT;
        }
        List<Object> contents = new ArrayList<>();
        BeanValues.forEachBean(value, contents::add);
        return isHashCode || contents.stream().anyMatch(pairs::containsKey) ? Placement.OMITTED : Placement.NOTE;
    }

    private static boolean hasHashCode(Object bean, int code) {
        try {
            return bean.hashCode() == code;
        } catch (RuntimeException | StackOverflowError unhashable) {
            return false;
        }
    }
}
