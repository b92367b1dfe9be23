package dev.muster.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.runtime.Node;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link OutsideProgram} with only the class path that Maven resolves for users of this artifact. */
@Tag("real-time")
@Tag("extended")
class RuntimeClassPathTest extends FakeServerFixture {
    private static URLClassLoader isolated;

    @BeforeAll
    static void createClassLoader() throws IOException {
        List<URL> urls = new ArrayList<>();
        for (Class<?> own : List.of(MusterClient.class, OutsideProgram.class)) {
            urls.add(own.getProtectionDomain().getCodeSource().getLocation());
        }
        for (String entry : Files.readString(Path.of("target", "runtime-class-path.txt"))
                .strip()
                .split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        isolated = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    @AfterAll
    static void closeClassLoader() throws IOException {
        isolated.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.apache.pekko.actor.ActorSystem",
                "scala.Option",
                "org.sqlite.JDBC",
                "io.netty.channel.Channel"
            })
    void the_libraries_of_a_node_are_absent(String name) throws Exception {
        assertThat(Class.forName(name, false, getClass().getClassLoader())).isNotNull();
        assertThatThrownBy(() -> isolated.loadClass(name)).isInstanceOf(ClassNotFoundException.class);
    }

    @Test
    @Tag("slow")
    void every_kind_of_entity_can_be_called(@TempDir Path data) throws Exception {
        try (Node node = ShopNode.start(data)) {
            assertThat(run("callEveryKind", node.apiAddress().toString()))
                    .isEqualTo(List.of(
                            "plain true",
                            "void true",
                            "durable 2",
                            "event sourced 3",
                            "status NEW",
                            "end DONE",
                            "watch 2"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "REJECTED, RequestRejected",
        "KEY_REUSED, RequestRejected",
        "KEY_EXPIRED, RequestForgotten",
        "ENTITY_FAILED, EntityFailed",
        "UNSERIALIZABLE, UnserializableMessage",
        "WRITE_FAILED, WriteFailed",
        "TIMEOUT, AskTimeout",
        "FORBIDDEN, CallRefused"
    })
    void a_problem_becomes_its_exception(ProblemType type, String exception) throws Exception {
        assertThat(run("failureOf", server(FakeServer.problem(type)).url())).isEqualTo(exception);
    }

    @Test
    void a_call_that_is_not_sent_fails_with_the_exception_for_its_cause() throws Exception {
        assertThat(run("failuresOfUnsentCalls", server(FakeServer.FREEZE).url()))
                .isEqualTo(List.of("Overloaded", "NotOwner"));
    }

    private static Object run(String method, String url) throws ReflectiveOperationException {
        return isolated.loadClass(OutsideProgram.class.getName())
                .getMethod(method, String.class)
                .invoke(null, url);
    }
}
