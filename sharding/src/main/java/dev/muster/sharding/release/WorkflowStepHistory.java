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
 * @param current those of the release that has joined last
 * @param previous those of the last release before it that had others
 */
@Pure
public record WorkflowStepHistory(List<String> current, List<String> previous) {
    static final WorkflowStepHistory EMPTY = new WorkflowStepHistory(List.of(), List.of());

    public WorkflowStepHistory {
        current = List.copyOf(current);
        previous = List.copyOf(previous);
    }

    /** The same once a release with these steps serves. */
    WorkflowStepHistory withJoinedRelease(List<String> steps) {
        return current.equals(steps) ? this : new WorkflowStepHistory(steps, current);
    }

    /** Those that a release with these steps does not have. */
    List<String> findMissingIn(List<String> steps) {
        return Stream.concat(current.stream(), previous.stream())
                .distinct()
                .filter(name -> !steps.contains(name))
                .toList();
    }

    /** As one word, whatever the names contain. */
    String toText() {
        return encodeNames(current) + ";" + encodeNames(previous);
    }

    private static String encodeNames(List<String> names) {
        return names.stream()
                .map(name -> Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8)))
                .collect(Collectors.joining(","));
    }

    /** Reads what {@link #toText} makes. */
    static WorkflowStepHistory parse(String text) {
        String[] lists = text.split(";", -1);
        return new WorkflowStepHistory(decodeNames(lists[0]), decodeNames(lists[1]));
    }

    private static List<String> decodeNames(String text) {
        return Stream.of(text.split(",", -1))
                .filter(name -> !name.isEmpty())
                .map(name -> new String(Base64.getDecoder().decode(name), StandardCharsets.UTF_8))
                .toList();
    }
}
