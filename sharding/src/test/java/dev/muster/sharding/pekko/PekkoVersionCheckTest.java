package dev.muster.sharding.pekko;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.Sharding;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.apache.pekko.Version;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PekkoVersionCheckTest {
    @ParameterizedTest
    @ValueSource(strings = {"1.0.3", "1.1.5", "1.1.0-M1", "2.0.0-M4", "2.2.0", "11.2.0"})
    void a_refusal_names_the_version_found_and_the_versions_that_work(String version) {
        assertThatThrownBy(() -> PekkoVersionCheck.requireSupported(version, IllegalStateException::new))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("Pekko " + version, "1.2 and later 1.x");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.2.0", "1.7.1", "1.8.0-M1", "1.10.0", "1.11.2", "custom"})
    void other_versions_are_accepted(String version) {
        assertThatCode(() -> PekkoVersionCheck.requireSupported(version, IllegalStateException::new))
                .doesNotThrowAnyException();
    }

    @Test
    void sharding_without_a_node_is_refused_too() throws Exception {
        ClassLoader oldPekko = new LoaderWithPekkoVersion("1.1.5");
        Method start = Arrays.stream(
                        oldPekko.loadClass(Sharding.class.getName()).getMethods())
                .filter(method -> method.getName().equals("start") && method.getParameterCount() == 3)
                .findFirst()
                .orElseThrow();

        assertThatThrownBy(() -> start.invoke(null, null, List.of(), null))
                .cause()
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Pekko 1.1.5");
    }

    /** Loads the class path again, with another version of the same length in Pekko's {@link Version}. */
    private static final class LoaderWithPekkoVersion extends ClassLoader {
        private final String version;

        LoaderWithPekkoVersion(String version) {
            super(getPlatformClassLoader());
            this.version = version;
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            try (InputStream file = Version.class.getResourceAsStream("/" + name.replace('.', '/') + ".class")) {
                if (file == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] bytes = file.readAllBytes();
                if (name.startsWith(Version.class.getName())) {
                    bytes = new String(bytes, ISO_8859_1)
                            .replace(Version.current(), version)
                            .getBytes(ISO_8859_1);
                }
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
