package dev.muster.shape;

import static java.util.stream.Collectors.toCollection;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that {@code api.txt}, the {@code @Internal} annotations and the Javadoc agree in each module with an API. */
class InternalPackagesTest {
    private static final List<MainSource> SOURCES = MainSource.ALL.stream()
            .filter(source -> Files.exists(source.module().resolve("api.txt"))
                    || source.name().matches("(entities|workflows|sharding)\\..*"))
            .toList();
    private static final Set<String> PACKAGES = packagesOf(SOURCES.stream());
    private static final Set<String> MARKED = packagesOf(SOURCES.stream()
            .filter(source -> source.name().endsWith(".package-info"))
            .filter(source -> source.text().lines().anyMatch("@Internal"::equals)));

    @Test
    void exactly_the_packages_without_api_types_are_marked_internal() throws IOException {
        Set<String> withoutApi = new TreeSet<>(PACKAGES);
        for (Path module : SOURCES.stream().map(MainSource::module).distinct().toList()) {
            if (Files.exists(module.resolve("api.txt"))) {
                Files.readAllLines(module.resolve("api.txt"))
                        .forEach(line -> withoutApi.remove(line.replaceFirst("\\.[A-Z].*", "")));
            }
        }

        assertThat(MARKED).contains("dev.muster.entityapi.spi").containsExactlyInAnyOrderElementsOf(withoutApi);
    }

    @Test
    void exactly_the_marked_packages_are_left_out_of_the_javadoc() throws IOException {
        String list = Files.readString(MainSource.REPOSITORY.resolve("pom.xml"))
                .replaceFirst("(?s).*<excludePackageNames>(.*)</excludePackageNames>.*", "$1");

        assertThat(list.split(",\\s*"))
                .as("excludePackageNames in pom.xml")
                .containsExactlyInAnyOrderElementsOf(MARKED);
    }

    private static Set<String> packagesOf(Stream<MainSource> sources) {
        return sources.map(source -> "dev.muster." + source.packageName()).collect(toCollection(TreeSet::new));
    }
}
