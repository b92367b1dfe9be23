package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that nodes load their classes from the class data sharing archive, which keeps startup fast. */
@Tag("slow")
class ArchivedStartIT {
    private static final String FROM_ARCHIVE = "source: shared objects file (top)";

    /** An archive cannot contain flight recorder events or classes that refer to a missing library. */
    private static final int FEW = 60;

    @Test
    @ClusterTest(nodes = 1, jvmFlags = "-Xlog:class+load")
    void a_node_loads_only_a_few_classes_from_jars(Cluster cluster) throws IOException {
        List<String> lines = Files.readAllLines(cluster.node("n1").log());

        assertThat(lines).anyMatch(line -> line.contains(FROM_ARCHIVE));
        assertThat(lines)
                .filteredOn(line -> line.contains("source: file:") || line.contains("source: jrt:"))
                .hasSizeLessThan(FEW);
    }
}
