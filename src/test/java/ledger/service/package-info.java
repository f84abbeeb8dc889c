/** A service of vertx-service-proxy. The tests that use it run Vert.x's code generator. */
@ModuleGen(name = "till", groupPackage = "ledger.service")
package ledger.service;

import io.vertx.codegen.annotations.ModuleGen;
