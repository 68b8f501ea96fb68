<a href="/todos">Your todos</a>
