# The system that pays. It is not called if it is the HR system too, nor for somebody without a salary.

role: payroll

operations:
  # Makes its employee have these employments, and each of these terms from its day on. The first of them are today's, and earlier days stay
  # as they are. Without `id`, it takes the employee who has this address and name, or creates one. A refusal names no amount.
  save_employee:
    input: {id?: text, name: text, email?: text, employments: [employment], terms: [job_terms]}
    returns: {id: text}
