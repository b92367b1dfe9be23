package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.StartFailure;
import org.junit.jupiter.api.Test;

/** What a node finds out about its process and its class path before it reads a setting. */
class SurroundingsTest {
    @Test
    void a_jar_that_kept_one_reference_conf_of_all_is_told_how_to_append_them() {
        assertThatCode(ReferenceFiles::requireAll).doesNotThrowAnyException();
        assertThatThrownBy(() -> ReferenceFiles.requireAll(ConfigFactory.parseString("muster.cluster-name = \"\"")))
                .isInstanceOf(StartFailure.class)
                .hasMessageStartingWith("the default settings of muster-crdt, muster-membership, muster-persistence,"
                        + " muster-sharding are missing; whatever packed this program into one jar has kept one file"
                        + " reference.conf instead of all: have it append them")
                .hasMessageContaining("AppendingTransformer");
    }

    @Test
    void settings_are_found_in_a_thread_whose_class_loader_does_not_know_them() {
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        try {
            thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
            assertThatThrownBy(ReferenceFiles::requireAll).isInstanceOf(StartFailure.class);

            assertThatCode(() -> OwnClassLoader.inPlace(() -> {
                        ReferenceFiles.requireAll();
                        return "found";
                    }))
                    .doesNotThrowAnyException();

            assertThat(thread.getContextClassLoader()).isEqualTo(ClassLoader.getPlatformClassLoader());
        } finally {
            thread.setContextClassLoader(usual);
        }
    }

    @Test
    void a_process_that_may_open_too_few_files_is_told_how_many_a_node_needs() {
        String limits = """
                Limit                     Soft Limit           Hard Limit           Units
                Max processes             31744                31744                processes
                Max open files            %s                 64                   files
                """;

        assertThatThrownBy(() -> OpenFiles.requireEnough(limits.formatted("64")))
                .isInstanceOf(StartFailure.class)
                .hasMessage(
                        "this process may open only 64 files and connections, but a node needs at least 128, and more"
                                + " with many members or clients; raise the limit, such as by ulimit -n 4096, or"
                                + " LimitNOFILE=4096 in a unit of systemd");
        assertThatCode(() -> OpenFiles.requireEnough(limits.formatted("128"))).doesNotThrowAnyException();
        assertThatCode(() -> OpenFiles.requireEnough(limits.formatted("unlimited")))
                .doesNotThrowAnyException();
        assertThatCode(OpenFiles::requireEnough).doesNotThrowAnyException();
    }
}
