using System.Globalization;
using Xunit;

namespace Operator.Tests;

/// <summary>Represents one random walk, which logs its actions for the failure message.</summary>
interface IWalk : IDisposable
{
    string History { get; }

    void Run(int steps);
}

/// <summary>Runs a random walk test many times. Each run has its own seed, so a failure can be reproduced.</summary>
/// <param name="prefix">
/// The prefix of the environment variables that configure the runs. For the prefix NAME, the variables are NAMES
/// (number of walks), NAME_STEPS, NAME_SEED (first seed), NAME_FAILURES (number of failures to print) and NAME_STORY
/// (print every log).
/// </param>
sealed class WalkRun(string prefix, int walks, int steps)
{
    readonly int number = Number($"{prefix}S", walks);
    readonly int first = Number($"{prefix}_SEED", 1);
    readonly int maxFailuresShown = Number($"{prefix}_FAILURES", 1);

    readonly int steps = Number($"{prefix}_STEPS", steps);

    /// <summary>Runs the walks in parallel, and fails if any of them fails.</summary>
    /// <param name="create">Creates the walk for a seed.</param>
    /// <param name="onFinished">Receives each finished walk, one at a time.</param>
    public void Run<T>(ITestOutputHelper output, string tests, Func<int, T> create, Action<T> onFinished)
        where T : IWalk
    {
        var failures = new SortedDictionary<int, string>();
        var histories = new SortedDictionary<int, string>();
        Parallel.For(first, first + number, seed =>
        {
            using var walk = create(seed);
            var failure = Record.Exception(() => walk.Run(steps));
            lock (failures)
            {
                onFinished(walk);
                histories[seed] = walk.History;
                if (failure is not null)
                    failures[seed] =
                        $"{(failure is Xunit.Sdk.IAssertionException ? failure.Message : failure)}\n{histories[seed]}\n"
                        + $"replay: {prefix}_SEED={seed} {prefix}S=1 {prefix}_STEPS={steps} dotnet run"
                        + $" --project tests/Operator.Tests -- -class '*{tests}'";
            }
        });

        if (Environment.GetEnvironmentVariable($"{prefix}_STORY") is not null)
            histories.Values.ToList().ForEach(output.WriteLine);
        output.WriteLine(
            $"{number} walks from seed {first}: {failures.Count}"
                + $" failed{(failures.Count == 0 ? "" : $": {string.Join(", ", failures.Keys)}")}"
        );
        if (failures.Count > 0)
            Assert.Fail(
                $"{failures.Count} of {number} walks"
                    + $" failed:\n{string.Join("\n\n", failures.Values.Take(maxFailuresShown))}"
            );
    }

    static int Number(string variable, int fallback) =>
        int.Parse(Environment.GetEnvironmentVariable(variable) ?? $"{fallback}", CultureInfo.InvariantCulture);
}
