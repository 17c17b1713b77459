namespace Operator.Api.Schema;

/// <summary>spec.server.extraArgs: flags of the store that have no field.</summary>
static class ExtraArguments
{
    /// <summary>
    /// What the operator says itself: names, addresses, the way into the cluster, certificates, and all that has a
    /// field, with that field. A dash at the end stands for whatever follows.
    /// </summary>
    internal static readonly IReadOnlyDictionary<string, string?> Taken = new Dictionary<string, string?>
    {
        ["auth-setup-password"] = "spec.auth",
        ["auto-compaction-"] = "spec.server.autoCompaction",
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
        ["snapshot-catchup-entries"] = "spec.server.snapshotCatchUpEntries",
        ["trusted-ca-file"] = "spec.tls.client",
        ["unsafe-"] = null,
        ["wal-dir"] = null,
    };

    /// <summary>A regular expression for the arguments that set one of these flags.</summary>
    internal static string Matching(IEnumerable<string> flags) =>
        $"^--({string.Join('|', flags.Select(flag => flag.EndsWith('-') ? flag : $"{flag}(=|$)"))})";
}

/// <summary>Rejects the flags in <see cref="ExtraArguments.Taken"/>, and names the field to use instead.</summary>
public sealed class ReservedFlagsAttribute : RulesAttribute
{
    public override IEnumerable<CelRule> Rules =>
        ExtraArguments
            .Taken.GroupBy(flag => flag.Value, flag => flag.Key)
            .Select(flags => new CelRule(
                $"!self.matches('{ExtraArguments.Matching(flags)}')",
                $"the operator manages this flag; {(flags.Key is { } other ? $"use {other} instead" : "remove it")}"
            ));
}
