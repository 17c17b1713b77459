namespace Store.Config;

enum FlagKind
{
    Text,
    Boolean,
    Number,
    Duration,
    Size,
}

/// <summary>One command line flag of etcd's, or of ours.</summary>
/// <param name="Name">Without dashes.</param>
/// <param name="Default">In the form that a user would write; empty for "none".</param>
/// <param name="NotYet">What it belongs to when this build knows the flag but not the feature: any other value than the
/// default is refused.</param>
sealed record Flag(string Name, FlagKind Kind, string Default, string Help, string? NotYet = null)
{
    /// <summary>What the flag is called today; null when this is no old name.</summary>
    public string? NewName { get; init; }

    /// <summary>The name in the environment, without prefix: data-dir is ETCD_DATA_DIR and STORE_DATA_DIR.</summary>
    public string EnvironmentName => Name.Replace('-', '_').ToUpperInvariant();

    /// <summary>Stores the value in the options. Null for a flag that is read together with others.</summary>
    public Func<ServerOptions, FlagValue, ServerOptions>? Apply { get; init; }

    public Flag Sets(Func<ServerOptions, FlagValue, ServerOptions> apply) => this with { Apply = apply };

    public static Flag Text(string name, string value, string help, string? notYet = null) =>
        new(name, FlagKind.Text, value, help, notYet);

    public static Flag Boolean(string name, string value, string help) => new(name, FlagKind.Boolean, value, help);

    public static Flag Number(string name, string value, string help) => new(name, FlagKind.Number, value, help);

    public static Flag Duration(string name, string value, string help) => new(name, FlagKind.Duration, value, help);

    public static Flag Size(string name, string value, string help) => new(name, FlagKind.Size, value, help);
}
