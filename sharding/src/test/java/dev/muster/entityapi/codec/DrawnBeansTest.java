package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** To replay one {@link DrawnBean}, pass {@code -Dmuster.firstSeed=N -Dmuster.seeds=1}. */
@Tag("extended")
class DrawnBeansTest {
    private final ObjectMapper web = JsonMapper.builder()
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .addModule(new SimpleModule().addSerializer(LocalDate.class, ToStringSerializer.instance))
            .build();
    private final ObjectMapper fields = JsonMapper.builder()
            .disable(MapperFeature.USE_ANNOTATIONS)
            .visibility(PropertyAccessor.GETTER, JsonAutoDetect.Visibility.NONE)
            .visibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
            .addModule(new SimpleModule().addSerializer(LocalDate.class, ToStringSerializer.instance))
            .build();

    @TempDir
    private Path folder;

    @Test
    void every_committed_field_survives_a_restart_on_a_later_day() throws Exception {
        int first = Integer.getInteger("muster.firstSeed", 0);
        List<DrawnBean> beans = IntStream.range(first, first + Integer.getInteger("muster.seeds", 60))
                .mapToObj(DrawnBean::new)
                .toList();
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-parameters"));
        for (DrawnBean bean : beans) {
            arguments.add(Files.writeString(folder.resolve(bean.name() + ".java"), bean.source())
                    .toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();

        try (URLClassLoader loader = new URLClassLoader(
                new URL[] {folder.toUri().toURL()}, getClass().getClassLoader())) {
            for (DrawnBean bean : beans) {
                try {
                    play(loader.loadClass(bean.name()), new SplittableRandom(bean.seed()));
                } catch (AssertionError | RuntimeException fault) {
                    throw new AssertionError("seed " + bean.seed() + ": " + fault + "\n" + bean.source(), fault);
                }
            }
        }
    }

    @SuppressWarnings("unchecked") // The classes are compiled at run time.
    private <E extends Entity<E>> void play(Class<?> entity, SplittableRandom random) throws Exception {
        EntityKit<E> kit = EntityKit.of(() -> (E) ReflectionSupport.newInstance(entity), "id");
        Constructor<?> change =
                entity.getClassLoader().loadClass(entity.getName() + "$Change").getConstructors()[0];
        JsonNode committed = null;
        for (long day = 1; day <= 8; day++) {
            String ending =
                    day == 1 ? "save" : DrawnBean.pick(List.of("save", "save", "reject", "throw", "share"), random);
            Request<E, Void> request = (Request<E, Void>) change.newInstance(random.nextLong(), ending);
            if (ending.equals("save")) {
                kit.ask(request).reply();
                committed = fields.valueToTree(entity.getField("expected").get(null));
            } else {
                assertThatThrownBy(() -> kit.ask(request).reply())
                        .hasStackTraceContaining(ending.equals("share") ? "twice" : "refused");
            }
            entity.getField("day").set(null, day);
            if (ending.equals("save")) {
                kit.restart();
            }
            Object state = kit.state();
            assertThat(fields.<JsonNode>valueToTree(state)).as(ending).isEqualTo(committed);
            assertThat(namesIn(new JsonCodec(TypeCodec.of(state.getClass())).write(state, JsonDirection.REPLY)))
                    .containsExactlyInAnyOrderElementsOf(namesIn(web.writeValueAsBytes(state)));
        }
    }

    private List<String> namesIn(byte[] json) throws IOException {
        return web.readTree(json).properties().stream().map(Map.Entry::getKey).toList();
    }
}
