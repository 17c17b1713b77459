using System.Reflection;
using Operator.Core;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

public sealed class RuleListTests
{
    [Fact]
    public void No_two_rules_have_the_same_name() => Assert.Distinct(RuleList.All.Select(rule => rule.Name));

    [Fact]
    public void Every_name_that_the_status_looks_up_belongs_to_a_rule() =>
        Assert.Empty(
            typeof(RuleNames)
                .GetFields()
                .Select(field => (string)field.GetRawConstantValue()!)
                .Except(RuleList.All.Select(rule => rule.Name), StringComparer.Ordinal)
        );

    /// <summary>
    /// The list wraps some functions in closures, so the test searches the source for their names. Private functions
    /// are skipped, because an unused one fails the build.
    /// </summary>
    [Fact]
    public void Every_rule_function_is_in_the_list_or_is_called_by_another_function()
    {
        var core = Repository.At("operator", "Operator.Core");
        var list = Code(Path.Combine(core, "RuleList.cs"));
        var all = string.Concat(Directory.GetFiles(core, "*.cs", SearchOption.AllDirectories).Select(Code));
        var functions = RuleFunctions().Select(method => $"{method.DeclaringType!.Name}.{method.Name}").ToList();

        Assert.True(functions.Count >= RuleList.All.Count);
        Assert.All(functions, name =>
            Assert.True(
                list.Contains($"{name})", StringComparison.Ordinal)
                    || all.Contains($"{name}(", StringComparison.Ordinal),
                $"{name} never runs; add it to RuleList"
            )
        );
    }

    static IEnumerable<MethodInfo> RuleFunctions() =>
        from type in typeof(RuleList).Assembly.GetTypes()
        from method in type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
        where (method.IsPublic || method.IsAssembly) && !method.Name.StartsWith('<')
        where method.ReturnType.IsAssignableTo(typeof(Decision))
        where method.GetParameters() is [var only] && only.ParameterType == typeof(Diagnosis)
        select method;

    /// <summary>Returns the text of a source file without its comment lines and white space.</summary>
    static string Code(string file) =>
        string.Concat(
            File.ReadLines(file)
                .Select(line => line.Trim())
                .Where(line => !line.StartsWith("//", StringComparison.Ordinal))
        );
}
