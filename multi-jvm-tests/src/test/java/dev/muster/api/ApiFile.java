package dev.muster.api;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** A module's {@code api.txt}, which holds the lines of {@link PublicApi} that are promised to users. */
record ApiFile(Path path) {
    private static final String UPDATE_COMMAND = "./mvnw -B test -Pupdate-api -pl multi-jvm-tests -am";

    /** Fails unless the file lists exactly the present API. */
    void check(Collection<String> present) throws IOException {
        List<String> promised = Files.readAllLines(path);
        requireCompatible(promised, present);
        assertThat(difference(present, promised))
                .as(
                        "%s lacks new public signatures. If they are meant for users, add them with: %s",
                        path, UPDATE_COMMAND)
                .isEmpty();
    }

    /** Adds the new signatures, or fails without writing if the present API breaks a promise. */
    void update(Collection<String> present) throws IOException {
        requireCompatible(Files.readAllLines(path), present);
        Files.write(path, present);
    }

    private void requireCompatible(List<String> promised, Collection<String> present) {
        Set<String> promisedTypes = promised.stream().map(PublicApi::typeOf).collect(toSet());
        assertThat(difference(present, promised))
                .filteredOn(line -> PublicApi.isShape(line) && promisedTypes.contains(PublicApi.typeOf(line)))
                .as(
                        "The components or permitted classes of a type in %s have changed, which breaks record patterns, "
                                + "exhaustive switches or subclasses. Restore them, and add a new type instead",
                        path)
                .isEmpty();
        assertThat(difference(promised, present))
                .as("Programs rely on each line of %s. Restore these signatures", path)
                .isEmpty();
    }

    private static List<String> difference(Collection<String> lines, Collection<String> others) {
        Set<String> excluded = Set.copyOf(others);
        return lines.stream().filter(line -> !excluded.contains(line)).toList();
    }
}
