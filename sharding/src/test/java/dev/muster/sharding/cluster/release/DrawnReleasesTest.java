package dev.muster.sharding.cluster.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.sharding.cluster.release.DrawnLineage.Compiled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ten successive seeds share the types and changes of one {@link DrawnLineage}, because compiling takes longer than
 * playing. To replay one {@link DrawnHistory}, pass {@code -Dmuster.firstSeed=N -Dmuster.seeds=1}.
 */
@Tag("extended")
class DrawnReleasesTest {
    private static final int ALL_SEEDS = 5_000;
    private static final int SEEDS_PER_LINEAGE = 10;
    private static final int LINEAGES_PER_COMPILATION = 25;

    private final Map<String, Integer> counts = new TreeMap<>();
    private final List<String> faults = new ArrayList<>();

    @TempDir
    private Path folder;

    @Test
    void every_acknowledged_value_reaches_every_reader() throws Exception {
        int seeds = Integer.getInteger("muster.seeds", Seeds.share(ALL_SEEDS, 60));

        play(Integer.getInteger("muster.firstSeed", 0), seeds);

        if (seeds >= ALL_SEEDS) {
            assertEveryChangeWasCovered();
        }
    }

    @Test
    void a_component_inside_one_that_a_rollback_lacks_stays_needed() throws Exception {
        play(2951, 1);
    }

    private void assertEveryChangeWasCovered() {
        assertThat(counts)
                .containsKeys(
                        "add",
                        "remove",
                        "replace",
                        "rename",
                        "refused rename without @Wire",
                        "retype",
                        "upcast",
                        "add a choice",
                        "remove a choice",
                        "change the state",
                        "raise applyVersion",
                        "raised applyVersion in the entity",
                        "changed apply in the entity",
                        "changed apply in the view",
                        "changed apply without events in the entity",
                        "changed apply without events in the view",
                        "add in Protobuf",
                        "remove in Protobuf",
                        "replace in Protobuf",
                        "rename in Protobuf",
                        "refused retype in Protobuf",
                        "add a Protobuf constant",
                        DrawnLineage.HOTFIX,
                        DrawnLineage.FORKING_HOTFIX,
                        "refused " + DrawnLineage.HOTFIX,
                        "write that a crash fails",
                        "stopped entity",
                        "late rollback",
                        "refused release",
                        "refused request",
                        "refused write",
                        "replaced record",
                        "refused replacement",
                        "ignored empty collection",
                        "write-back",
                        "write-back without an empty collection",
                        "refused partial reply",
                        "long rollout",
                        "erasure",
                        "waiting erasure",
                        "waiting retention",
                        "waiting consumer");
        assertThat(counts.get("rollout")).isGreaterThan(counts.get("refused release"));
    }

    private void play(int firstSeed, int seeds) throws Exception {
        int lastLineage = (firstSeed + seeds - 1) / SEEDS_PER_LINEAGE;
        for (int first = firstSeed / SEEDS_PER_LINEAGE; first <= lastLineage; first += LINEAGES_PER_COMPILATION) {
            List<DrawnLineage> lineages = IntStream.rangeClosed(
                            first, Math.min(lastLineage, first + LINEAGES_PER_COMPILATION - 1))
                    .mapToObj(DrawnLineage::new)
                    .toList();
            ClassLoader loader = DrawnLineage.compileInto(folder, lineages);
            for (int index = 0; index < lineages.size(); index++) {
                int from = (first + index) * SEEDS_PER_LINEAGE;
                play(
                        lineages.get(index),
                        loader,
                        Math.max(firstSeed, from),
                        Math.min(firstSeed + seeds, from + SEEDS_PER_LINEAGE));
            }
        }
        assertThat(faults).as("after %s", counts).isEmpty();
    }

    /** Notes only the first fault of a lineage. */
    private void play(DrawnLineage lineage, ClassLoader loader, int fromSeed, int toSeed) throws Exception {
        List<Compiled> releases = lineage.load(loader);
        for (int seed = fromSeed; seed < toSeed; seed++) {
            try (DrawnHistory history = new DrawnHistory(lineage, releases, seed, counts)) {
                history.play();
            } catch (AssertionError | RuntimeException fault) {
                faults.add("\nseed " + seed + ": " + fault + "\n"
                        + lineage.editions.stream()
                                .map(edition -> edition.change() + ":\n"
                                        + edition.root().declareAll("T"))
                                .collect(Collectors.joining()));
                return;
            }
        }
    }
}
