/**
 * Internal: what exists only for the nodes and the records of earlier releases.
 *
 * <p>A host announces its protocol number in the registry. The first three releases have none, and
 * {@link dev.vertxmesh.compat.Releases} recognizes them.
 *
 * <pre>
 * releases  lack                                            made up for by
 * 1         find-ranks, get-events                          OlderControllers
 * 1-2       stops of one incarnation                        CompatibleClient
 * 1-2       open-link                                       messaging.JsonRequests
 * 1-2       heartbeats, self-fencing                        QuorumUpgrade, registry.Majority
 * 1-2       follow-procs                                    OlderActorControllers
 * 1-2       list-procs                                      UnlistedProcs
 * 1-2       spawn-beside, for which they use replace-procs  OlderProcHosts, host.ProcReplacer
 * 2         format 2 of the stored state                    ReleasedState
 * 1-3       fencing before a takeover                       OlderReplicas
 * 1-3       evidence, list-exits                            CompatibleClient
 * 1-3       stored deployments, newer options of services   OlderServiceHosts
 * 2-3       the list of a mesh's jars                       UnlistedJars
 * 1-4       get-traffic at a controller                     OlderTrafficHosts
 * 1-4       outcomes as fields                              OlderWording
 * 1-5       the kind of a failed message                    OlderWording
 * </pre>
 */
package dev.vertxmesh.compat;
