package dev.muster.spring;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.node.BuilderAccess;
import dev.muster.runtime.view.ViewDeclarations;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.InjectionPoint;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.core.ResolvableType;
import org.springframework.core.env.Environment;

/** Connects the application's {@link View} beans to its node, and to the beans that inject a {@link ViewQuery}. */
final class ViewBeans {
    private ViewBeans() {}

    /** Registers each view once, even if several beans return it. */
    static void registerWith(Node.Builder node, ConfigurableListableBeanFactory beanFactory) {
        Set<View<?>> registered = Collections.newSetFromMap(new IdentityHashMap<>());
        BeanFactoryUtils.beansOfTypeIncludingAncestors(beanFactory, View.class).forEach((name, view) -> {
            try {
                if (registered.add(view)) {
                    node.view(view);
                }
            } catch (IllegalArgumentException e) {
                throw new StartFailure("the view bean '" + name + "' cannot be registered: " + e.getMessage(), e);
            }
        });
    }

    /**
     * Returns the view whose rows have the class that an injected query declares. Among several, the name of the
     * parameter or field chooses the bean, as it does for other beans.
     *
     * @throws StartFailure if that does not identify one view
     */
    static View<?> findFor(InjectionPoint injectionPoint, ConfigurableListableBeanFactory beanFactory) {
        if (!(injectionPoint instanceof DependencyDescriptor dependency)
                || dependency.getResolvableType().as(ViewQuery.class).resolveGeneric(0) == null) {
            throw new StartFailure(injectionPoint.getMember()
                    + " injects a ViewQuery without a row class; specify one, as in ViewQuery<CartRow>");
        }
        ResolvableType row = dependency.getResolvableType().as(ViewQuery.class).getGeneric(0);
        List<String> names = List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                beanFactory, ResolvableType.forClassWithGenerics(View.class, row)));
        String injects = injectionPoint.getMember() + " injects ViewQuery<"
                + row.toClass().getSimpleName() + ">, but ";
        if (names.isEmpty()) {
            throw new StartFailure(injects + "no bean has the type View<"
                    + row.toClass().getSimpleName() + ">; declare the view in a @Bean method with that return type");
        }
        String name = names.size() == 1 ? names.get(0) : dependency.getDependencyName();
        if (name == null || !names.contains(name)) {
            throw new StartFailure(injects + "several views have such rows; give the parameter or field the name of one"
                    + " of the beans " + names);
        }
        return beanFactory.getBean(name, View.class);
    }

    /**
     * Gives a node on Cassandra the application's data source for the rows of its views, unless a customizer has chosen
     * one. The application's migrations run first, because they may create the tables. A node without views gets
     * it if it leads to PostgreSQL, so that the rows of removed views are deleted.
     *
     * @throws StartFailure if the application has no data source, or several and no primary one
     */
    static void supplyDatabase(
            Node.Builder node, ConfigurableListableBeanFactory beanFactory, Environment environment) {
        ViewDeclarations views = BuilderAccess.declarationsOf(node).views();
        if (views.definitions().isEmpty()) {
            boolean isPostgresql =
                    environment.getProperty("spring.datasource.url", "").strip().startsWith("jdbc:postgresql:");
            if (isPostgresql && views.database() == null) {
                beanFactory.getBeanProvider(DataSource.class).ifUnique(node::viewDatabase);
            }
            return;
        }
        if (views.database() == null) {
            DataSource dataSource =
                    beanFactory.getBeanProvider(DataSource.class).getIfUnique();
            if (dataSource == null) {
                List<String> names =
                        List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beanFactory, DataSource.class));
                throw new StartFailure(
                        "views need a PostgreSQL database for their rows when the store is Cassandra, but "
                                + (names.isEmpty()
                                        ? "the application has no DataSource bean; add spring-boot-starter-jdbc and set"
                                                + " spring.datasource.url"
                                        : "the application has several DataSource beans, " + names
                                                + "; mark one as @Primary")
                                + ", or call viewDatabase(...) in a NodeCustomizer");
            }
            node.viewDatabase(dataSource);
        }
        DatabaseMigrations.run(beanFactory, environment);
    }
}
