/**
 * The Spring Boot starter. It runs a Muster node that starts and stops with the application and hosts the entities that
 * are declared as beans.
 */
@NullMarked
package dev.muster.spring;

import org.jspecify.annotations.NullMarked;
