namespace Store.Config;

public enum FlagKind
{
    Text,
    Boolean,
    Number,
    Duration,
    Size,
}

/// <summary>Describes a command-line flag of the member.</summary>
/// <param name="Name">The name without leading dashes.</param>
/// <param name="Default">The default value as a user would type it, or an empty string if there is no default.</param>
/// <param name="UnsupportedReason">
/// The explanation for a flag that is recognized but whose feature is unsupported. If set, any value other than the
/// default is rejected.
/// </param>
public sealed record Flag(string Name, FlagKind Kind, string Default, string Help, string? UnsupportedReason = null)
{
    /// <summary>The current name of the flag if this is a deprecated alias; otherwise <c>null</c>.</summary>
    public string? NewName { get; init; }

    /// <summary>
    /// The environment variable name without its prefix. For example, data-dir maps to ETCD_DATA_DIR and
    /// STORE_DATA_DIR.
    /// </summary>
    public string EnvironmentName => Name.Replace('-', '_').ToUpperInvariant();

    /// <summary>
    /// The function that stores the value in the options, or <c>null</c> for a flag that is read together with other
    /// flags.
    /// </summary>
    public Func<ServerOptions, FlagValue, ServerOptions>? Apply { get; init; }

    public Flag WithApply(Func<ServerOptions, FlagValue, ServerOptions> apply) => this with { Apply = apply };

    public static Flag Text(string name, string value, string help, string? unsupportedReason = null) =>
        new(name, FlagKind.Text, value, help, unsupportedReason);

    public static Flag Boolean(string name, string value, string help) => new(name, FlagKind.Boolean, value, help);

    public static Flag Number(string name, string value, string help) => new(name, FlagKind.Number, value, help);

    public static Flag Duration(string name, string value, string help) => new(name, FlagKind.Duration, value, help);

    public static Flag Size(string name, string value, string help) => new(name, FlagKind.Size, value, help);
}
