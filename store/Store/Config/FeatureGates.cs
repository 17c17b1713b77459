using System.Collections.Immutable;
using Store.Protocol;

namespace Store.Config;

/// <summary>The value of --feature-gates: "A=true,B=false", as Kubernetes writes them. Gates that mean nothing here are
/// kept, and nobody asks for them.</summary>
static class FeatureGates
{
    public const string Flag = "feature-gates";

    const string Alpha = "ALPHA",
        Beta = "BETA",
        AllAlpha = "AllAlpha",
        AllBeta = "AllBeta";

    /// <summary>Those of etcd until 3.8. The ones that the store has no use for stand as etcd has them.</summary>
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

    /// <summary>Returns whether the gate or its old flag enables a feature that is off by default.</summary>
    public static bool IsOn(FlagValues flags, string name) =>
        Read(flags).GetValueOrDefault(name) || flags[Known.Single(gate => gate.Name == name).OldFlag!].Boolean;

    /// <summary>Returns the gates that are set, by name or by stage.</summary>
    static Dictionary<string, bool> Read(FlagValues flags)
    {
        var gates = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach (var gate in flags[Flag].List)
        {
            if (gate.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
                throw Unreadable($"missing bool value for {gate}; write {gate}=true");
            if (Known.All(known => known.Name != name))
                throw Unreadable($"unrecognized feature gate: {name}{Hint(name)}");
            gates[name] = FlagSyntax.Boolean(value)
                ?? throw Unreadable($"invalid value of {gate}; write true or false");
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

    static ConfigurationException Unreadable(string message) => new($"--{Flag}: {message}");

    public static ImmutableArray<FeatureGate> All(FlagValues flags)
    {
        var given = Read(flags);
        return
        [
            .. Known.Select(gate => new FeatureGate(
                gate.Name,
                gate.Stage,
                given.TryGetValue(gate.Name, out var on) ? on
                    : gate.OldFlag is { } flag && flags[flag].IsSet ? flags[flag].Boolean
                    : gate.Default
            )),
        ];
    }
}

/// <param name="Stage">ALPHA or BETA.</param>
public sealed record FeatureGate(string Name, string Stage, bool IsOn);
