package dev.muster.spring.test;

import dev.muster.sharding.Entity;
import dev.muster.spring.NodeCustomizer;
import dev.muster.spring.settings.TestProperties;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.TypeExcludeFilter;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.classreading.MetadataReaderFactory;
import org.springframework.core.type.filter.AssignableTypeFilter;
import org.springframework.core.type.filter.TypeFilter;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;

/**
 * Restricts the component scan of a {@link MusterTest} to entities and node customizers, and passes on whether a node
 * starts. It registers itself as a context customizer, because Spring Boot's annotation for exclude filters is in
 * different packages in Boot 3 and 4.
 */
final class MusterTestSlice extends TypeExcludeFilter implements ContextCustomizerFactory, ContextCustomizer {
    private static final TypeFilter ENTITY_FILTER = new AssignableTypeFilter(Entity.class);
    private static final TypeFilter CUSTOMIZER_FILTER = new AssignableTypeFilter(NodeCustomizer.class);

    private final boolean startsNode;

    /** Spring calls this constructor to create the factory. */
    MusterTestSlice() {
        this(true);
    }

    private MusterTestSlice(boolean startsNode) {
        this.startsNode = startsNode;
    }

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
        MusterTest annotation = TestContextAnnotationUtils.findMergedAnnotation(test, MusterTest.class);
        return new MusterTestSlice(annotation == null || annotation.startNode());
    }

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
        context.getBeanFactory().registerSingleton(MusterTestSlice.class.getName(), this);
        TestPropertyValues.of(TestProperties.START_NODE + "=" + startsNode).applyTo(context);
    }

    @Override
    public boolean match(MetadataReader type, MetadataReaderFactory types) throws IOException {
        return !ENTITY_FILTER.match(type, types) && !CUSTOMIZER_FILTER.match(type, types);
    }

    /** Spring shares a cached context only between tests whose customizers are equal. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MusterTestSlice slice && slice.startsNode == startsNode;
    }

    @Override
    public int hashCode() {
        return Boolean.hashCode(startsNode);
    }
}
