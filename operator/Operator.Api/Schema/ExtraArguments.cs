namespace Operator.Api.Schema;

/// <summary>Validates spec.server.extraArgs, which passes store flags that have no dedicated field.</summary>
static class ExtraArguments
{
    /// <summary>
    /// Maps each flag that the operator manages to the spec field that users should set instead. These flags cover
    /// names, addresses, bootstrap settings, certificates, and every setting that has a spec field. A name that ends
    /// with a dash matches every flag with that prefix.
    /// </summary>
    internal static readonly IReadOnlyDictionary<string, string?> Reserved = new Dictionary<string, string?>
    {
        ["auth-setup-password"] = "spec.auth",
        ["auto-compaction-"] = "spec.server.autoCompaction",
        ["auto-finalize-after"] = "spec.update.autoFinalizeAfterSeconds",
        ["auto-tls"] = "spec.tls.client",
        ["advertise-"] = "spec.services.members",
        ["cert-file"] = "spec.tls.client",
        ["client-cert-auth"] = "spec.tls.client.mode",
        ["config-file"] = null,
        ["data-dir"] = null,
        ["discovery"] = null,
        ["discovery-"] = null,
        ["election-timeout"] = "spec.server.electionTimeoutMs",
        ["force-new-cluster"] = null,
        ["heartbeat-interval"] = "spec.server.heartbeatIntervalMs",
        ["history-retention"] = "spec.server.historyRetention",
        ["history-retention-"] = "spec.server.historyRetention",
        ["initial-advertise-"] = null,
        ["initial-cluster"] = null,
        ["initial-cluster-"] = null,
        ["key-file"] = "spec.tls.client",
        ["listen-"] = null,
        ["log-level"] = "spec.server.logLevel",
        ["max-request-bytes"] = "spec.server.maxRequestSize",
        ["max-txn-ops"] = "spec.server.maxTxnOps",
        ["name"] = null,
        ["peer-"] = "spec.tls.peer",
        ["proxy"] = null,
        ["quota-backend-bytes"] = "spec.server.quota",
        ["require-auth"] = "spec.auth",
        ["shadow-"] = "spec.shadow",
        ["snapshot-catchup-entries"] = "spec.server.snapshotCatchUpEntries",
        ["trusted-ca-file"] = "spec.tls.client",
        ["unsafe-"] = null,
        ["wal-dir"] = null,
    };

    /// <summary>
    /// Returns a regular expression that matches any argument that sets one of the given <paramref name="flags"/>.
    /// </summary>
    internal static string Matching(IEnumerable<string> flags) =>
        $"^--({string.Join('|', flags.Select(flag => flag.EndsWith('-') ? flag : $"{flag}(=|$)"))})";
}

/// <summary>
/// Rejects the flags in <see cref="ExtraArguments.Reserved"/> with a message that names the field to use instead.
/// </summary>
public sealed class ReservedFlagsAttribute : RulesAttribute
{
    public override IEnumerable<CelRule> Rules =>
        ExtraArguments
            .Reserved.GroupBy(flag => flag.Value, flag => flag.Key)
            .Select(flags => new CelRule(
                $"!self.matches('{ExtraArguments.Matching(flags)}')",
                $"the operator manages this flag; {(flags.Key is { } other ? $"use {other} instead" : "remove it")}"
            ));
}
