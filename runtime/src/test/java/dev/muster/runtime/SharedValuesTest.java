package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.Element;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.SetHandle;
import dev.muster.runtime.coordination.Cell;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Wire;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the values of cells and replicated data with the records of several releases, and with their own equality. */
@Tag("real-time")
class SharedValuesTest {
    private static Node node;

    @Wire("Config")
    record Old(int limit) {}

    @Wire("Config")
    record New(int limit, String account, Boolean isAudited) {}

    @Wire(
            value = "Config",
            dropped = {"account", "isAudited"})
    record Dropping(int limit) {}

    @Wire("Config")
    record Completing(int limit, String account) {
        Completing {
            account = account == null ? "main" : account;
        }
    }

    record Callback(URI address) {}

    record Login(String name) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Login login && name.equalsIgnoreCase(login.name);
        }

        @Override
        public int hashCode() {
            return name.toLowerCase(Locale.ROOT).hashCode();
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("values")
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .coordination()
                .start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void an_old_release_cannot_edit_a_cell_with_a_newer_value() {
        Cell<Old> old = node.cells().get("edited", Old.class);
        Cell<New> next = node.cells().get("edited", New.class);

        for (New value : List.of(new New(5, "DE02", null), new New(5, null, false))) {
            next.set(value);

            assertThatThrownBy(old::get).isInstanceOf(NotOwner.class);
            assertThatThrownBy(() -> old.replace(new Old(5), new Old(6))).isInstanceOf(NotOwner.class);
            assertThat(next.get()).contains(value);
            assertThat(node.cells().get("edited", Dropping.class).get()).contains(new Dropping(5));
        }
    }

    @Test
    void an_element_that_a_constructor_completes_can_be_removed() {
        node.sets().get("completed", Element.of(Old.class)).add(new Old(5));
        var next = node.sets().get("completed", Element.of(Completing.class));
        assertThat(next.values()).containsExactly(new Completing(5, "main"));

        next.remove(new Completing(5, "main"));

        assertThat(next.values()).isEmpty();
    }

    @Test
    void an_old_release_edits_a_cell_whose_new_components_are_empty() {
        node.cells().get("empty", New.class).set(new New(5, null, null));

        assertThat(node.cells().get("empty", Old.class).replace(new Old(5), new Old(6)))
                .isTrue();
    }

    @Test
    void an_old_release_cannot_read_a_register_with_a_newer_value() {
        for (New value : List.of(new New(5, "DE02", null), new New(5, null, false))) {
            node.registers().get("config", Element.of(New.class)).set(value);

            assertThatThrownBy(node.registers().get("config", Element.of(Old.class))::value)
                    .isInstanceOf(NotCaughtUp.class)
                    .hasMessageContainingAll("[config]", "dropped");
            assertThat(node.registers()
                            .get("config", Element.of(Dropping.class))
                            .value())
                    .contains(new Dropping(5));
        }
    }

    @Test
    void equal_values_with_other_bytes_are_one_element() {
        requireOneElement(
                node.sets().get("callbacks", Element.of(Callback.class)),
                new Callback(URI.create("https://Shop.example/%c3%a4")),
                new Callback(URI.create("https://shop.example/%C3%A4")));
        requireOneElement(
                node.sets().removeWins("logins", Element.of(Login.class)), new Login("Ann"), new Login("ann"));
    }

    private static <T> void requireOneElement(SetHandle<T> set, T first, T second) {
        set.add(first);
        assertThat(set.contains(second)).isTrue();
        set.add(second);
        assertThat(set.size()).isOne();
        set.remove(second);
        assertThat(set.values()).isEmpty();
    }
}
