package dev.muster.spring;

import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;

/**
 * Disables the auto-configuration of Spring Security, which is on the class path of all tests, unless the application
 * sets {@code shop.secured}.
 */
final class SecurityOnRequest implements AutoConfigurationImportFilter, EnvironmentAware {
    private boolean isSecured;

    @Override
    public void setEnvironment(Environment environment) {
        isSecured = environment.containsProperty("shop.secured");
    }

    @Override
    public boolean[] match(String[] classNames, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[classNames.length];
        for (int i = 0; i < classNames.length; i++) {
            matches[i] = isSecured || classNames[i] == null || !classNames[i].contains(".security.");
        }
        return matches;
    }
}
