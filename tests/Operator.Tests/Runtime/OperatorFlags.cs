using Operator.Controller.Startup;

namespace Operator.Tests;

static class OperatorFlags
{
    public static (OperatorOptions? Options, string? Error) Parse(
        IReadOnlyList<string> args,
        Func<string, string?> environment
    ) => OperatorCommand.Read(OperatorCommand.Root.Parse(args), environment);
}
