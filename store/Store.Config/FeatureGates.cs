using System.Collections.Immutable;
using Store.Protocol;

namespace Store.Config;

/// <summary>
/// Parses --feature-gates, which uses the Kubernetes syntax "A=true,B=false". Gates that do not apply to StoreCluster
/// are accepted and have no effect.
/// </summary>
static class FeatureGates
{
    public const string Flag = "feature-gates";

    const string Alpha = "ALPHA",
        Beta = "BETA",
        AllAlpha = "AllAlpha",
        AllBeta = "AllBeta";

    /// <summary>
    /// The feature gates of etcd up to version 3.8. Gates that StoreCluster does not use keep etcd's stage and default.
    /// </summary>
    static readonly (string Name, string Stage, bool Default, string? OldFlag)[] Known =
    [
        (AllAlpha, Alpha, false, null),
        (AllBeta, Beta, false, null),
        ("CompactHashCheck", Alpha, false, "experimental-compact-hash-check-enabled"),
        ("FastLeaseKeepAlive", Beta, true, null),
        ("InitialCorruptCheck", Alpha, false, "experimental-initial-corrupt-check"),
        ("LeaseCheckpoint", Alpha, false, "experimental-enable-lease-checkpoint"),
        ("LeaseCheckpointPersist", Alpha, false, "experimental-enable-lease-checkpoint-persist"),
        ("NonBlockingDefrag", Beta, true, null),
        ("PriorityRequest", Alpha, false, null),
        ("SetMemberLocalAddr", Alpha, false, "set-member-localaddr"),
        ("StopGRPCServiceOnDefrag", Alpha, false, "experimental-stop-grpc-service-on-defrag"),
        ("TxnModeWriteWithSharedBuffer", Beta, true, "experimental-txn-mode-write-with-shared-buffer"),
    ];

    /// <summary>
    /// Returns whether a feature is enabled by its gate or by its legacy flag. Use this method only for features that
    /// are disabled by default.
    /// </summary>
    public static bool IsOn(FlagValues flags, string name) =>
        Read(flags).GetValueOrDefault(name) || flags[Known.Single(gate => gate.Name == name).OldFlag!].Boolean;

    /// <summary>Returns the gates that are set explicitly, either by name or through AllAlpha or AllBeta.</summary>
    static Dictionary<string, bool> Read(FlagValues flags)
    {
        var gates = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach (var gate in flags[Flag].List)
        {
            if (gate.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
                throw Invalid($"missing bool value for {gate}; use {gate}=true");
            if (Known.All(known => known.Name != name))
                throw Invalid($"unrecognized feature gate: {name}{Hint(name)}");
            gates[name] = FlagSyntax.Boolean(value) ?? throw Invalid($"invalid value of {gate}; use true or false");
        }

        foreach (var known in Known)
            if (gates.TryGetValue(known.Stage == Alpha ? AllAlpha : AllBeta, out var on))
                gates.TryAdd(known.Name, on);
        return gates;
    }

    static string Hint(string name) =>
        Spelling.Nearest(name, Known.Select(known => known.Name), name.Length / 2) is { } nearest
            ? $"; did you mean {nearest}?"
            : "";

    static ConfigurationException Invalid(string message) => new($"--{Flag}: {message}");

    public static ImmutableArray<FeatureGate> All(FlagValues flags)
    {
        var specified = Read(flags);
        return
        [
            .. Known.Select(gate => new FeatureGate(
                gate.Name,
                gate.Stage,
                specified.TryGetValue(gate.Name, out var on) ? on
                    : gate.OldFlag is { } flag && flags[flag].IsSet ? flags[flag].Boolean
                    : gate.Default
            )),
        ];
    }
}

/// <summary>Describes the effective state of a feature gate.</summary>
/// <param name="Stage">The maturity stage, ALPHA or BETA.</param>
public sealed record FeatureGate(string Name, string Stage, bool IsOn);
