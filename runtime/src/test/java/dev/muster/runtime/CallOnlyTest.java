package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.NotOwner;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CallOnlyTest {
    @TempDir
    private Path data;

    @Test
    void a_type_cannot_be_both_hosted_and_call_only() {
        assertThatThrownBy(
                        () -> Node.named("shop").entity(Tally.class, Tally::new).calls(Tally.class, Tally::new))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("Tally is registered with both entity(...) and calls(...)");
        assertThatThrownBy(
                        () -> Node.named("shop").calls(Tally.class, Tally::new).entity(Tally.class, Tally::new))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("Tally is registered with both entity(...) and calls(...)");
    }

    @Test
    void the_application_kit_rejects_a_type_that_no_node_would_host() {
        assertThatThrownBy(() -> ApplicationKit.of(Node.named("shop").calls(Tally.class, Tally::new), 1))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("Tally is registered with calls(...)");
    }

    @Test
    @Tag("real-time")
    void a_node_that_only_calls_neither_hosts_nor_opens_a_store_even_when_it_is_alone() {
        try (Node caller =
                Node.named("shop").data(data).calls(Tally.class, Tally::new).start()) {
            assertThatThrownBy(() -> caller.entity(Tally.class, "t").await(new Tally.Add(1)))
                    .isInstanceOf(NotOwner.class)
                    .hasMessageContainingAll("no member hosts Tally", "nothing was done");
            assertThat(caller.where(Tally.class, "t")).isCompletedWithValue(Optional.empty());
            assertThatThrownBy(() -> caller.ids(Tally.class).page(1)).hasMessageContaining("this node has no store");
            assertThatThrownBy(() -> caller.eventsOf(Tally.class)).hasMessageContaining("this node has no store");
        }

        assertThat(data).isEmptyDirectory();
    }
}
