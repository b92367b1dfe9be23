package dev.muster.entityapi.json;

import dev.muster.membership.wire.Unicode;
import org.jspecify.annotations.Nullable;

/**
 * The location of a value in a JSON document.
 *
 * @param name the name of a property, or null for an array element or the root
 */
record JsonPath(@Nullable JsonPath parent, @Nullable String name, int index) {
    static final JsonPath ROOT = new JsonPath(null, null, 0);

    private static final int MAX_NAME_CHARS = 100;

    JsonPath property(String propertyName) {
        return new JsonPath(this, propertyName, 0);
    }

    JsonPath element(int elementIndex) {
        return new JsonPath(this, null, elementIndex);
    }

    boolean isRoot() {
        return parent == null;
    }

    /** Returns the form {@code items[2].price}. */
    @Override
    public String toString() {
        if (parent == null) {
            return "";
        } else if (name == null) {
            return parent + "[" + index + "]";
        }
        return (parent.isRoot() ? "" : parent + ".")
                + (name.isEmpty() ? "\"\"" : Unicode.abbreviate(name, MAX_NAME_CHARS));
    }
}
