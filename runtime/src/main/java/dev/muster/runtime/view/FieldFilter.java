package dev.muster.runtime.view;

import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The encoded values that the conditions on one field allow: a range, or some values in it. Immutable. */
final class FieldFilter {
    static final Comparator<byte[]> KEY_ORDER = Arrays::compareUnsigned;
    static final FieldFilter ANY = new FieldFilter(null, false, new byte[0], KeyEncoding.endOf(new byte[0]));

    private final @Nullable NavigableSet<byte[]> values;
    private final boolean isConstant;
    private final byte[] from;
    private final byte[] to;

    private FieldFilter(@Nullable NavigableSet<byte[]> values, boolean isConstant, byte[] from, byte[] to) {
        this.values = values;
        this.isConstant = isConstant;
        this.from = from;
        this.to = to;
    }

    static byte[] min(byte[] first, byte[] second) {
        return KEY_ORDER.compare(first, second) <= 0 ? first : second;
    }

    static byte[] max(byte[] first, byte[] second) {
        return KEY_ORDER.compare(first, second) >= 0 ? first : second;
    }

    /** Narrows the filter to some values. {@code isSingle} depends on the kind of condition, and not on their number. */
    FieldFilter withValues(Collection<byte[]> allowed, boolean isSingle) {
        NavigableSet<byte[]> narrowed = new TreeSet<>(KEY_ORDER);
        allowed.stream()
                .filter(value -> values == null || values.contains(value))
                .forEach(narrowed::add);
        return new FieldFilter(narrowed, isConstant || isSingle, from, to);
    }

    /** Narrows the filter to the keys from {@code lower}, inclusive, to {@code upper}, exclusive. */
    FieldFilter withRange(byte[] lower, byte[] upper) {
        return new FieldFilter(values, isConstant, max(from, lower), min(to, upper));
    }

    boolean hasValues() {
        return values != null;
    }

    /** Returns whether all matching rows have the same value. */
    boolean isConstant() {
        return isConstant;
    }

    List<byte[]> values() {
        return values == null || KEY_ORDER.compare(from, to) >= 0
                ? List.of()
                : List.copyOf(values.subSet(from, true, to, false));
    }

    byte[] from() {
        return from;
    }

    byte[] to() {
        return to;
    }
}
