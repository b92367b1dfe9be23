/** What a node needs to know about each kind of store in order to check it, open it and describe it. */
@NullMarked
package dev.muster.persistence.provider;

import org.jspecify.annotations.NullMarked;
