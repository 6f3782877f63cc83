#pragma once

#include "auth/tls/stores/store_cursor.h"

namespace muir::auth {

// Skips one object that Java has serialized, with the header of its stream.  JCEKS stores keep secret keys as such.
// Nothing is made of it.  Fails the cursor at a construct that these objects do not have.
void skip_java_object(StoreCursor& cursor);

}  // namespace muir::auth
