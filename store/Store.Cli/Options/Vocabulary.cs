using System.CommandLine;

namespace Store.Cli.Options;

/// <summary>
/// The flags that have the same name and meaning in every command of <c>store</c> and of the kubectl plugin.
/// </summary>
public static class Vocabulary
{
    public static readonly Option<bool> Yes = new("--yes") { Description = "Do not prompt for confirmation." };

    public static readonly Option<bool> Reveal = new("--reveal")
    {
        Description = "Print the data of Kubernetes Secrets instead of masking it.",
    };

    public static readonly Option<string> Output = new("--write-out", "-o", "-w")
    {
        HelpName = "FORMAT",
        Description = "Output format. The json format prints each response in the JSON encoding of the gRPC gateway.",
    };

    public static readonly Option<string> Tenant = new("--tenant")
    {
        HelpName = "NAME",
        Description = "Select the keys of this tenant, under the names that it uses. Requires root.",
    };

    public static Option<string> CreatePointInTimeOption(string name, string alias, string description) =>
        new(name, alias) { HelpName = "WHEN", Description = description };
}
