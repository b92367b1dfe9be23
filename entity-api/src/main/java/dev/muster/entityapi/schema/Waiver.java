package dev.muster.entityapi.schema;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Comparator;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Lets the releases that lack a stored component ignore it. Either the release that has the component has declared it
 * expendable, or an operator has given up its values.
 *
 * @param recordName the record that has the component, or {@link #ANY}
 * @param entityId the entity whose values may be ignored, or {@link #ANY}
 */
public record Waiver(String name, String recordName, String entityId) implements Comparable<Waiver> {
    public static final String ANY = "";

    private static final Comparator<Waiver> ORDER = Comparator.comparing(Waiver::toText);

    public boolean covers(UnreadComponent component, String id) {
        return concerns(component) && (entityId.equals(ANY) || entityId.equals(id));
    }

    public boolean concerns(UnreadComponent component) {
        return name.equals(component.name()) && (recordName.equals(ANY) || recordName.equals(component.recordName()));
    }

    /** Returns the stored form. It has no line break, whatever the id is. */
    public String toText() {
        return name + ":" + recordName + ":" + HexFormat.of().formatHex(entityId.getBytes(UTF_8));
    }

    /** Reverses {@link #toText}, and returns null for any other text. */
    public static @Nullable Waiver parse(String text) {
        String[] parts = text.split(":", 3);
        return parts.length == 3
                ? new Waiver(parts[0], parts[1], new String(HexFormat.of().parseHex(parts[2]), UTF_8))
                : null;
    }

    @Override
    public int compareTo(Waiver other) {
        return ORDER.compare(this, other);
    }
}
