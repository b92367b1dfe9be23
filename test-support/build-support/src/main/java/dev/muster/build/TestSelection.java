package dev.muster.build;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The tags by which a build selects its tests. Each component is a comma-separated list, as in the POM.
 *
 * @param only the tags of which a test needs one, or empty if it needs none
 * @param excluded the tags that Surefire omits
 * @param excludedIntegration the tags that Failsafe omits
 */
record TestSelection(String only, String excluded, String excludedIntegration) {
    private static final String EXTENDED = "extended";

    /** Reads the options {@code --only}, {@code --excluded} and {@code --excluded-integration}. */
    static TestSelection parse(String... arguments) {
        return new TestSelection(
                option("--only=", arguments),
                option("--excluded=", arguments),
                option("--excluded-integration=", arguments));
    }

    private static String option(String prefix, String... arguments) {
        return Stream.of(arguments)
                .filter(argument -> argument.startsWith(prefix))
                .map(argument -> argument.substring(prefix.length()))
                .findFirst()
                .orElse("");
    }

    /** Returns a line for each kind of test that the build omits, with the command that runs it. */
    List<String> describeOmissions() {
        if (!only.isEmpty()) {
            return List.of("Only the tests tagged " + only + " ran; CONTRIBUTING.md describes the other tiers.");
        }
        boolean hasNamedTests = !excluded.equals(excludedIntegration);
        String subject = hasNamedTests ? "Apart from the named ones, the tests" : "The tests";
        String tags = excluded + "," + excludedIntegration;
        List<String> lines = new ArrayList<>();
        for (String tag : List.of(EXTENDED, "slow", "chaos")) {
            if (tags.contains(tag)) {
                String options = tag.equals(EXTENDED) ? "verify -Pall" : "-T1 verify -P" + tag;
                lines.add(subject + " tagged " + tag + " did not run. To run them: ./mvnw -B " + options);
            }
        }
        return lines;
    }
}
