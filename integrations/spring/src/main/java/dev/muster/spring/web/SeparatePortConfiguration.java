package dev.muster.spring.web;

import dev.muster.runtime.Node;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextType;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.web.servlet.DispatcherServlet;

/**
 * Serves the node's endpoints on a separate management port. Such a port is meant for operators, so this is enabled
 * unless {@code management.muster.pages.enabled} is false.
 */
@ManagementContextConfiguration(value = ManagementContextType.CHILD, proxyBeanMethods = false)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass(DispatcherServlet.class)
@ConditionalOnBean(Node.class)
@ConditionalOnBooleanProperty(name = "management.muster.pages.enabled", matchIfMissing = true)
final class SeparatePortConfiguration {
    @Bean(PagesMapping.BEAN_NAME)
    PagesMapping musterPagesMapping(Node node) {
        return new PagesMapping(node, path -> false);
    }
}
