package dev.muster.spring.web;

import dev.muster.runtime.Node;
import java.io.IOException;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextType;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.Resource;
import org.springframework.util.AntPathMatcher;
import org.springframework.util.PathMatcher;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.handler.SimpleUrlHandlerMapping;
import org.springframework.web.servlet.resource.ResourceHttpRequestHandler;

/**
 * Serves the node's endpoints on the application's own port. That port may be public, so this is enabled only if
 * {@code management.muster.pages.enabled} is true.
 */
@ManagementContextConfiguration(value = ManagementContextType.SAME, proxyBeanMethods = false)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass(DispatcherServlet.class)
@ConditionalOnBean(Node.class)
@ConditionalOnBooleanProperty("management.muster.pages.enabled")
final class SharedPortConfiguration {
    private static final PathMatcher PATH_MATCHER = new AntPathMatcher();

    @Bean(PagesMapping.BEAN_NAME)
    PagesMapping musterPagesMapping(
            Node node, @Qualifier("resourceHandlerMapping") ObjectProvider<HandlerMapping> staticFiles) {
        return new PagesMapping(
                node,
                path -> staticFiles.getIfAvailable() instanceof SimpleUrlHandlerMapping files
                        && hasStaticFile(files, path));
    }

    private static boolean hasStaticFile(SimpleUrlHandlerMapping files, String path) {
        // Prevent path traversal, so that the response cannot reveal which files exist outside the static locations.
        if (path.contains("..") || path.contains("%")) {
            return false;
        }
        return files.getUrlMap().entrySet().stream()
                .anyMatch(mapping -> PATH_MATCHER.match(mapping.getKey(), path)
                        && mapping.getValue() instanceof ResourceHttpRequestHandler handler
                        && existsInAny(
                                handler.getLocations(), PATH_MATCHER.extractPathWithinPattern(mapping.getKey(), path)));
    }

    private static boolean existsInAny(List<Resource> locations, String file) {
        return locations.stream().anyMatch(location -> {
            try {
                return location.createRelative(file).isReadable();
            } catch (IOException e) {
                return false;
            }
        });
    }
}
