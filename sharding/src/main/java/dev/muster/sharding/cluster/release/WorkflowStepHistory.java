package dev.muster.sharding.cluster.release;

import dev.muster.membership.wire.Pure;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The names of the steps that stored workflows of one type may be at.
 *
 * @param current the steps of the release that joined last
 * @param previous the steps of the most recent earlier release that had different steps
 */
@Pure
public record WorkflowStepHistory(List<String> current, List<String> previous) {
    static final WorkflowStepHistory EMPTY = new WorkflowStepHistory(List.of(), List.of());

    public WorkflowStepHistory {
        current = List.copyOf(current);
        previous = List.copyOf(previous);
    }

    /** Returns the history after a release with these steps has joined. */
    WorkflowStepHistory withJoinedRelease(List<String> steps) {
        return current.equals(steps) ? this : new WorkflowStepHistory(steps, current);
    }

    /** Returns the recorded steps that a release with these steps lacks. */
    List<String> findMissingIn(List<String> steps) {
        return Stream.concat(current.stream(), previous.stream())
                .distinct()
                .filter(name -> !steps.contains(name))
                .toList();
    }

    /** Returns the stored form. Names are encoded in Base64, so the result never contains whitespace. */
    String toText() {
        return encodeNames(current) + ";" + encodeNames(previous);
    }

    private static String encodeNames(List<String> names) {
        return names.stream()
                .map(name -> Base64.getEncoder().encodeToString(name.getBytes(StandardCharsets.UTF_8)))
                .collect(Collectors.joining(","));
    }

    /** Parses the output of {@link #toText}. */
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
