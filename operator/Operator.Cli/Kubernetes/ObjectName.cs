using System.Text.RegularExpressions;

namespace Operator.Cli;

/// <summary>Names become arguments of kubectl and file names, so none may look like a flag or a path.</summary>
static partial class ObjectName
{
    public static bool IsValid(string name) => Pattern.IsMatch(name);

    public static string Checked(string name) => IsValid(name) ? name : throw new PluginException(Invalid(name));

    public static Argument<string> Argument(string name, string description, bool optional = false)
    {
        var arity = optional ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne;
        var argument = new Argument<string>(name) { Description = description, Arity = arity };
        argument.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var value }] && !IsValid(value))
                result.AddError(Invalid(value));
        });
        return argument;
    }

    static string Invalid(string name) => $"\"{name}\" is not a valid name of a Kubernetes object.";

    [GeneratedRegex(@"\A[a-z0-9][-.a-z0-9]{0,252}\z", RegexOptions.NonBacktracking)]
    static partial Regex Pattern { get; }
}
