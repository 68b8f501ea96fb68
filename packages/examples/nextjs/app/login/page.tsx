import { logIn } from '../actions';

export default function Login() {
  return (
    <form action={logIn}>
      <label>
        User <input name="user" required pattern="\w+" />
      </label>
      <button>Log in</button>
    </form>
  );
}
