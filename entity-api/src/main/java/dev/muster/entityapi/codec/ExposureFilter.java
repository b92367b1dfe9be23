package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.ser.PropertyWriter;
import com.fasterxml.jackson.databind.ser.impl.SimpleBeanPropertyFilter;
import com.fasterxml.jackson.databind.ser.impl.SimpleFilterProvider;
import com.fasterxml.jackson.databind.ser.std.MapProperty;
import dev.muster.entityapi.spi.Redaction;
import org.jspecify.annotations.Nullable;

/** Leaves out what is not among the {@link ExposedProperties} while one value is written. Not thread safe. */
final class ExposureFilter extends SimpleBeanPropertyFilter {
    private final JsonDirection direction;
    private NameFilter current = NameFilter.NONE;

    private ExposureFilter(JsonDirection direction) {
        this.direction = direction;
    }

    /** Returns a writer for one value. The mapper must have an {@link Introspector}, and serve only this direction. */
    static ObjectWriter newWriter(ObjectMapper mapper, JsonDirection direction) {
        return mapper.writer(new SimpleFilterProvider().setDefaultFilter(new ExposureFilter(direction)))
                .withAttribute(JsonDirection.class, direction);
    }

    @Override
    public void serializeAsField(Object owner, JsonGenerator json, SerializerProvider provider, PropertyWriter property)
            throws Exception {
        NameFilter outer = current;
        NameFilter inner = property instanceof MapProperty
                ? (outer.admits(property.getName()) ? outer : null)
                : ExposedProperties.of(owner.getClass(), direction).enter(property.getName(), outer);
        if (inner != null) {
            current = inner;
            Object visible = direction == JsonDirection.REPLY ? Redaction.redact(owner) : owner;
            property.serializeAsField(visible, json, provider);
            current = outer;
        }
    }

    /** Makes Jackson pass the properties of all objects and maps to the filter. */
    static final class Introspector extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public @Nullable Object findFilterId(Annotated annotated) {
            return annotated instanceof AnnotatedClass ? "exposed" : null;
        }
    }
}
