using System.Text.RegularExpressions;

namespace Operator.Core;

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

    static readonly Regex Flag = new(
        @"^--[a-z][a-z0-9-]*(=.*)?\z",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking
    );

    /// <summary>Null when all may be passed on; else which may not, and what to do.</summary>
    public static string? Check(IReadOnlyList<string>? arguments)
    {
        foreach (var argument in arguments ?? [])
        {
            if (!Flag.IsMatch(argument))
                return $"spec.server.extraArgs has \"{argument}\"; write flags such as --max-concurrent-streams=100";
            if (IsTaken(argument))
                return $"spec.server.extraArgs has {argument.Split('=')[0]}, which the operator sets;"
                    + $" {(FieldOf(argument) is { } field ? $"use {field} instead" : "leave it out")}";
        }

        return null;
    }

    public static bool IsTaken(string argument) => Entry(argument) is not null;

    static string? FieldOf(string argument) => Entry(argument) is { } entry ? Taken[entry] : null;

    static string? Entry(string argument)
    {
        var name = argument.Split('=')[0][2..];
        return Taken.Keys.FirstOrDefault(taken =>
            taken.EndsWith('-') ? name.StartsWith(taken, StringComparison.Ordinal) : name == taken
        );
    }
}
