package dev.muster.shape;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks that no module has a dependency cycle between its packages. The root package of each module is excluded,
 * because it holds the API, which both uses and is used by the other packages.
 */
class PackageCyclesTest {
    private static final String CAPABILITY = "dev\\.muster\\.([a-z]+\\.[a-z0-9]+)[.;]";
    private static final Pattern OWN = Pattern.compile("(?m)^package " + CAPABILITY);
    private static final Pattern USED = Pattern.compile("(?m)^import (?:static )?" + CAPABILITY);

    @Test
    void there_are_no_cycles_between_packages() {
        Map<String, Set<String>> uses = findUses();

        assertThat(uses.get("sharding.cluster")).contains("entities.entity");
        assertThat(uses).containsKeys("simulation.downing", "testkit.process", "samples.demo", "benchmarks.load");
        assertThat(circlesOf(uses)).isEmpty();
    }

    @Test
    void a_cycle_is_reported_without_the_packages_that_only_touch_it() {
        Map<String, Set<String>> uses =
                Map.of("a", Set.of("b"), "b", Set.of("c"), "c", Set.of("d"), "d", Set.of("b", "e"), "e", Set.of());

        assertThat(circlesOf(uses)).containsExactly("b", "c", "d");
    }

    /**
     * Finds the cycles by repeatedly removing the packages that have no outgoing or no incoming dependency among those
     * that remain.
     */
    private static Set<String> circlesOf(Map<String, Set<String>> uses) {
        Set<String> rest = new TreeSet<>(uses.keySet());
        boolean hasShrunk = true;
        while (hasShrunk) {
            hasShrunk = rest.removeIf(one -> Collections.disjoint(uses.get(one), rest)
                    || rest.stream().noneMatch(other -> uses.get(other).contains(one)));
        }
        return rest;
    }

    private static Map<String, Set<String>> findUses() {
        Map<String, Set<String>> uses = new TreeMap<>();
        for (MainSource source : MainSource.ALL) {
            String text = source.text();
            Matcher own = OWN.matcher(text);
            if (own.find()) {
                Set<String> used = uses.computeIfAbsent(own.group(1), any -> new TreeSet<>());
                USED.matcher(text).results().forEach(found -> used.add(found.group(1)));
                used.remove(own.group(1));
            }
        }
        return uses;
    }
}
