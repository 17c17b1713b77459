namespace Chaos.Tests;

/// <summary>The random decisions of clients and faults.</summary>
static class RandomChoices
{
    extension(Random random)
    {
        public bool OneIn(int count) => random.Next(count) == 0;

        public T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

        public T[] Shuffled<T>(IEnumerable<T> items) => [.. items.OrderBy(_ => random.Next())];

        /// <summary>Returns a generator for a concurrent task, whose timing then cannot affect this one.</summary>
        public Random Fork() => new(random.Next());

        public TimeSpan Seconds(double min, double max) =>
            TimeSpan.FromSeconds(min + random.NextDouble() * (max - min));

        public Task DelayAsync(double minSeconds, double maxSeconds) =>
            Task.Delay(random.Seconds(minSeconds, maxSeconds), CancellationToken.None);
    }
}
