/** The pages of a node on Spring Boot's management port. */
@NullMarked
package dev.muster.spring.web;

import org.jspecify.annotations.NullMarked;
