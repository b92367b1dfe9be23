package dev.muster.api;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** A module's {@code api.txt}, which holds the lines of {@link PublicApi} as they were last reviewed. */
record ApiFile(Path path) {
    private static final String UPDATE_COMMAND = "./mvnw -B test -Pupdate-api -pl multi-jvm-tests -am";

    /** Fails unless the file lists exactly the present API. */
    void check(Collection<String> present) throws IOException {
        List<String> listed = Files.readAllLines(path);
        requireCompatible(listed, present);
        assertThat(difference(present, listed))
                .as(
                        "%s lacks new public signatures. If they are meant for users, add them with: %s",
                        path, UPDATE_COMMAND)
                .isEmpty();
    }

    /** Adds the new signatures, or fails without writing if a listed one has changed or disappeared. */
    void update(Collection<String> present) throws IOException {
        requireCompatible(Files.readAllLines(path), present);
        Files.write(path, present);
    }

    private void requireCompatible(List<String> listed, Collection<String> present) {
        Set<String> listedTypes = listed.stream().map(PublicApi::typeOf).collect(toSet());
        assertThat(difference(present, listed))
                .filteredOn(line -> PublicApi.isShape(line) && listedTypes.contains(PublicApi.typeOf(line)))
                .as(
                        "The components or permitted classes of a type in %s have changed, which breaks record patterns, "
                                + "exhaustive switches or subclasses. Restore them, or delete the type's lines if the break is intended",
                        path)
                .isEmpty();
        assertThat(difference(listed, present))
                .as(
                        "These signatures of %s are gone. Restore them, or delete their lines if the break is intended",
                        path)
                .isEmpty();
    }

    private static List<String> difference(Collection<String> lines, Collection<String> others) {
        Set<String> excluded = Set.copyOf(others);
        return lines.stream().filter(line -> !excluded.contains(line)).toList();
    }
}
