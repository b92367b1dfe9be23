package dev.muster.runtime.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BuilderAccessTest {
    @Test
    void returns_what_has_been_declared_on_a_builder() {
        Node.Builder builder = Node.named("shop").settings(Map.of("muster.store", "postgresql"));

        assertThat(BuilderAccess.declarationsOf(builder).settings()).containsEntry("muster.store", "postgresql");
    }
}
