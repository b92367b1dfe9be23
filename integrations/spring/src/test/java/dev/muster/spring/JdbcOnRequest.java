package dev.muster.spring;

import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import org.springframework.context.EnvironmentAware;
import org.springframework.core.env.Environment;

/**
 * Disables the auto-configuration of a data source, whose classes are on the class path of all tests, unless the
 * application sets {@code shop.jdbc}.
 */
final class JdbcOnRequest implements AutoConfigurationImportFilter, EnvironmentAware {
    private boolean usesJdbc;

    @Override
    public void setEnvironment(Environment environment) {
        usesJdbc = environment.containsProperty("shop.jdbc");
    }

    @Override
    public boolean[] match(String[] classNames, AutoConfigurationMetadata metadata) {
        boolean[] matches = new boolean[classNames.length];
        for (int i = 0; i < classNames.length; i++) {
            matches[i] = usesJdbc || classNames[i] == null || !classNames[i].contains(".jdbc.");
        }
        return matches;
    }
}
