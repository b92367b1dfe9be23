package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.StartFailure;
import org.junit.jupiter.api.Test;

/** Tests the checks of the process limits and the class path that a node runs before it reads its settings. */
class StartupEnvironmentTest {
    @Test
    void a_jar_with_only_one_reference_conf_fails_with_instructions_to_append_them() {
        assertThatCode(ReferenceConfCheck::requireAllModules).doesNotThrowAnyException();
        assertThatThrownBy(() ->
                        ReferenceConfCheck.requireAllModules(ConfigFactory.parseString("muster.cluster-name = \"\"")))
                .isInstanceOf(StartFailure.class)
                .hasMessageStartingWith("the default settings of muster-crdt, muster-entities, muster-membership, "
                        + "muster-persistence, muster-sharding are missing; the tool that packed this program into one jar kept "
                        + "one reference.conf instead of all: configure it to append them")
                .hasMessageContaining("AppendingTransformer");
    }

    @Test
    void settings_are_found_when_the_context_class_loader_cannot_load_muster() {
        Thread thread = Thread.currentThread();
        ClassLoader usual = thread.getContextClassLoader();
        try {
            thread.setContextClassLoader(ClassLoader.getPlatformClassLoader());
            assertThatThrownBy(ReferenceConfCheck::requireAllModules).isInstanceOf(StartFailure.class);

            assertThatCode(() -> ContextClassLoaderFallback.callWithUsableLoader(() -> {
                        ReferenceConfCheck.requireAllModules();
                        return "found";
                    }))
                    .doesNotThrowAnyException();

            assertThat(thread.getContextClassLoader()).isEqualTo(ClassLoader.getPlatformClassLoader());
        } finally {
            thread.setContextClassLoader(usual);
        }
    }

    @Test
    void a_low_file_descriptor_limit_fails_with_the_required_number() {
        String limits = """
                Limit                     Soft Limit           Hard Limit           Units
                Max processes             31744                31744                processes
                Max open files            %s                 64                   files
                """;

        assertThatThrownBy(() -> FileDescriptorLimit.requireEnough(limits.formatted("64")))
                .isInstanceOf(StartFailure.class)
                .hasMessage("this process may open only 64 files and connections, but a node needs at "
                        + "least 128, and more with many members or clients; raise the limit, for "
                        + "example with ulimit -n 4096, or LimitNOFILE=4096 in a systemd unit");
        assertThatCode(() -> FileDescriptorLimit.requireEnough(limits.formatted("128")))
                .doesNotThrowAnyException();
        assertThatCode(() -> FileDescriptorLimit.requireEnough(limits.formatted("unlimited")))
                .doesNotThrowAnyException();
        assertThatCode(FileDescriptorLimit::requireEnough).doesNotThrowAnyException();
    }
}
