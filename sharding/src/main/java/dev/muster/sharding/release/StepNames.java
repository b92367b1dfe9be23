package dev.muster.sharding.release;

import dev.muster.membership.wire.Pure;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * At which steps the stored workflows of one type may be.
 *
 * @param present those of the release that has joined last
 * @param former those of the last release before it that had others
 */
@Pure
public record StepNames(List<String> present, List<String> former) {
    static final StepNames NONE = new StepNames(List.of(), List.of());

    public StepNames {
        present = List.copyOf(present);
        former = List.copyOf(former);
    }

    /** The same once a release with these steps serves. */
    StepNames joinedBy(List<String> steps) {
        return present.equals(steps) ? this : new StepNames(steps, present);
    }

    /** Those that a release with these steps does not have. */
    List<String> missingIn(List<String> steps) {
        return Stream.concat(present.stream(), former.stream())
                .distinct()
                .filter(name -> !steps.contains(name))
                .toList();
    }

    /** As one word, whatever the names contain. */
    String toText() {
        return toText(present) + ";" + toText(former);
    }

    private static String toText(List<String> names) {
        return names.stream()
                .map(name -> Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8)))
                .collect(Collectors.joining(","));
    }

    /** Reads what {@link #toText} makes. */
    static StepNames ofText(String text) {
        String[] lists = text.split(";", -1);
        return new StepNames(namesIn(lists[0]), namesIn(lists[1]));
    }

    private static List<String> namesIn(String text) {
        return Stream.of(text.split(",", -1))
                .filter(name -> !name.isEmpty())
                .map(name -> new String(Base64.getDecoder().decode(name), StandardCharsets.UTF_8))
                .toList();
    }
}
