using System.CommandLine;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Tenants;

/// <summary>The help and the options of <c>store tenant move</c>.</summary>
static class MoveOptions
{
    public const string Description = """
        Move a tenant from another cluster to this one, or import a running etcd as a tenant.

        For example:
          store tenant move shop --from https://old:2379 --credentials-dir old
          store tenant move shop --promote

        Run the command on the target. It copies the tenant and follows its changes, while the source keeps serving.
        The switchover fences the tenant at the source and activates it here. Until then, the move can be canceled.
        A move continues if the command is interrupted or either cluster restarts. Run the command again to wait for it.
        """;

    public static readonly Option<bool> DryRun = Flag(
            "--dry-run",
            "Check the source and the quota, and change nothing."
        ),
        Promote = Vocabulary.Promote("Switch over as soon as the copy has caught up."),
        Cancel = Flag("--cancel", "Cancel the move, and discard the copy."),
        Force = Flag("--force", "With --cancel, do not lift the fence at the source. Use it if the source is lost.");

    static readonly Option<bool> FromEtcd = Flag("--from-etcd", "The source is an etcd cluster. Import all its keys.");

    static readonly Option<string> From = Vocabulary.From("Comma-separated client URLs of the source."),
        FromTenant =
            new("--from-tenant")
            {
                HelpName = "NAME",
                Description = "Name of the tenant at the source, if it differs.",
            };

    public static IReadOnlyList<Option> All { get; } =
    [From, FromTenant, FromEtcd, SourceOptions.Credentials, DryRun, Promote, Cancel, Force, LinkClient.Timeout];

    /// <summary>Checks the combination of options. Returns <c>null</c> if they refer to an existing move.</summary>
    public static Source? ReadSource(TenantInvocation run)
    {
        bool IsSet(Option option) =>
            option is Option<bool> flag ? run.Has(flag) : run.Parsed.GetResult(option) is { Implicit: false };

        (Option, Option)[] conflicts = [(Cancel, From), (Cancel, Promote), (FromEtcd, FromTenant)],
            needs =
            [(Force, Cancel), (FromTenant, From), (FromEtcd, From), (SourceOptions.Credentials, From), (DryRun, From)];
        foreach (var (option, other) in conflicts)
            if (IsSet(option) && IsSet(other))
                throw new ConfigurationException($"{option.Name} cannot be combined with {other.Name}");
        foreach (var (option, other) in needs)
            if (IsSet(option) && !IsSet(other))
                throw new ConfigurationException($"{option.Name} requires {other.Name}");
        if (run.Parsed.GetValue(From) is not { } urls)
            return null;
        var source = SourceOptions.Read(run.Parsed, urls);
        source.IsEtcd = run.Has(FromEtcd);
        source.Tenant = source.IsEtcd ? "" : run.Parsed.GetValue(FromTenant) ?? run.Name;
        return source;
    }

    static Option<bool> Flag(string name, string description) => new(name) { Description = description };
}
