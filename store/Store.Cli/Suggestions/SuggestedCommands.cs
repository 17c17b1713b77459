using System.CommandLine;
using Google.Protobuf;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Client;
using Store.Kubernetes.Undo;
using Store.State.History;
using static Store.Client.ShellWords;

namespace Store.Cli.Suggestions;

/// <summary>
/// Builds every command that the commands and the console suggest, so that each one reaches the same cluster as the
/// same user, and selects exactly what it was built from. Print a command at the end of a line, without quotes.
/// </summary>
/// <param name="Program">The quoted words that start <c>store</c>.</param>
/// <param name="Connection">The quoted flags that select the cluster and the user.</param>
/// <param name="Keyspace">The quoted flag that selects a tenant, or an empty string.</param>
/// <param name="Kubernetes">The quoted flags that select the API server and its user.</param>
public sealed record SuggestedCommands(string Program, string Connection, string Keyspace = "", string Kubernetes = "")
    : IUndoCommands
{
    const string DefaultProgram = "store";

    /// <summary>The quoted flags that select the same API server for Helm.</summary>
    string Helm { get; init; } = "";

    /// <summary>The part of <see cref="Kubernetes"/> that selects the etcd cluster of a shadow.</summary>
    string Etcd { get; init; } = "";

    /// <summary>Suggests commands for the target of a command line.</summary>
    public static SuggestedCommands For(ParseResult parsed) => For(parsed, Environment.GetEnvironmentVariable);

    /// <inheritdoc cref="For(ParseResult)"/>
    public static SuggestedCommands For(ParseResult parsed, Func<string, string?> environment)
    {
        // A launcher sets the variables again, with a socket that exists only while the command runs.
        var launcher = environment(LauncherVariable) is { Length: > 0 } words ? words : null;
        var flags = launcher is null ? new(parsed, environment) : FlagReader.WithoutVariables(parsed);
        return new(
            launcher ?? DefaultProgram,
            Join(TargetFlags.OfConnection(flags).Select(flag => flag.AsFlag)),
            parsed.GetValue(Vocabulary.Tenant) is { } tenant ? Flag(Vocabulary.Tenant.Name, tenant) : "",
            Join(TargetFlags.OfKubernetes(parsed).Select(flag => flag.AsFlag))
        )
        {
            Etcd = Join(
                TargetFlags
                    .OfKubernetes(parsed)
                    .Where(flag => ShadowLink.Options.Contains(flag.Option))
                    .Select(flag => flag.AsFlag)
            ),
            Helm = Join(
                parsed.GetValue(KubeconfigOptions.File) is { } path ? Flag("--kubeconfig", path) : null,
                parsed.GetValue(KubeconfigOptions.Context) is { } context ? Flag("--kube-context", context) : null
            ),
        };
    }

    /// <summary>
    /// Suggests commands for a browser, which reaches a member either directly or through a proxy that has described
    /// its own target.
    /// </summary>
    public static SuggestedCommands For(Protocol.LocalConsole.CommandTarget target) =>
        new(
            target.Program.Length > 0 ? target.Program : DefaultProgram,
            Join(
                target.Connection,
                target.Endpoint.Length > 0 ? Flag("--endpoints", target.Endpoint) : null,
                target.User.Length > 0 ? Flag("--user", target.User) : null
            ),
            target.Keyspace,
            target.Kubernetes
        );

    /// <summary>
    /// Builds an etcdctl command. Settings from variables stay variables, because etcdctl rejects a flag whose variable
    /// is also set.
    /// </summary>
    /// <param name="endpoint">The endpoint that replaces those of the command line, or <c>null</c>.</param>
    public static string Etcdctl(ParseResult parsed, string? endpoint, params string[] words)
    {
        var launcher = Environment.GetEnvironmentVariable(LauncherVariable) is { Length: > 0 } set ? set : null;
        var flags = launcher is null ? FlagReader.WithVariables(parsed) : FlagReader.WithoutVariables(parsed);
        var settings = TargetFlags
            .ForEtcdctl(flags, launcher is null ? endpoint : null)
            .ToLookup(one => one.IsVariable);
        return Join([
            .. settings[true].Select(setting => setting.AsVariable),
            launcher is null ? "etcdctl" : launcher.Replace("storecluster store ", "storecluster etcdctl "),
            .. words.Select(Quote),
            .. settings[false].Select(setting => setting.AsFlag),
        ]);
    }

    public string Restore(UndoSelection selection) =>
        Join([
            Program,
            "restore",
            Select(selection.Keys),
            selection.Shallow ? "--shallow" : null,
            selection.Namespace.Length > 0 ? Flag("--namespace", selection.Namespace) : null,
            .. selection.Resources.Select(resource => Flag("--resource", resource)),
            selection.At is { } at ? $"--at {at}" : null,
            selection.Until is { } until ? $"--until {until}" : null,
            selection.OnlyDeleted ? "--only-deleted" : null,
            selection.Raw ? Join("--raw", Etcd) : Kubernetes,
            Keyspace,
            Connection,
        ]);

    public string Revert(long revision, bool isRaw = false) =>
        Join(Program, $"revert {revision}", isRaw ? "--raw" : null, Etcd, Keyspace, Connection);

    /// <param name="keys">The keys, or <c>null</c> for all keys.</param>
    public string History(KeySelection? keys, params string[] flags) =>
        Join([Program, "history", keys is null or { Name: "" } ? null : Select(keys), .. flags, Keyspace, Connection]);

    /// <summary>Builds a <c>store tenant</c> command. A role tenant can have any name, such as -x.</summary>
    public string Tenant(string verb, string name, params string[] flags) =>
        name is ['-', ..]
            ? Join([Program, "tenant", verb, .. flags, Connection, "--", Quote(name)])
            : Join([Program, "tenant", verb, Quote(name), .. flags, Connection]);

    /// <summary>Builds a command for the whole cluster, such as <c>store standby status</c>.</summary>
    public string Cluster(params string[] words) => Join([Program, .. words.Select(Quote), Connection]);

    public string UndoDeletion(KubernetesKey key) => Restore(new(SelectionOf(key)));

    public string UndoRaw(KubernetesKey key, long revision) =>
        Restore(new(SelectionOf(key)) { At = revision, Raw = true });

    public string ListDeletions() => History(keys: null, "--summary", "--deleted");

    public string ListOlderChanges(KubernetesKey key) => History(SelectionOf(key), "--since 30d");

    public string HelmRollback(string release, int revision, string namespaceName) =>
        Join($"helm rollback {Quote(release)} {revision}", Flag("-n", namespaceName), Helm);

    /// <summary>Returns the quoted arguments that select keys.</summary>
    public static string Select(KeySelection keys)
    {
        var safe = keys.IsSingleKey ? KeySelection.Of(keys.Bytes) : KeySelection.OfPrefix(keys.Bytes);
        return Join(Quote(safe.Name), safe.HasPrefixFlag ? "--prefix" : null);
    }

    public static KeySelection SelectionOf(KubernetesKey key) => KeySelection.Of(ByteString.CopyFromUtf8($"{key}"));
}
